# SPDX-License-Identifier: Apache-2.0
apiVersion: clusterup.dev/v1alpha1
kind: Addon
name: storage
version: 0.1.0
description: The default StorageClass, for encrypted volumes on AWS

class: {kind: StorageClass, nameValue: name, defaultValue: default}

values:
  name: gp3
  default: auto # unless the cluster has another default class; or true, false
  provisioner: ebs.csi.eks.amazonaws.com # of EKS Auto Mode; with node groups ebs.csi.aws.com
  parameters: {type: gp3, encrypted: "true"}

replace: [StorageClass] # most of its fields are immutable, and volumes don't need it
