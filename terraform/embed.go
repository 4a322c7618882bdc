// SPDX-License-Identifier: Apache-2.0

// Package modules embeds the Terraform modules, one folder each.
package modules

import "embed"

// FS has the modules.
//
//go:embed all:aws all:local
var FS embed.FS

// Replaceable returns the types of resources in a built-in module that hold no data and no address, so that a later run
// can restore them. It returns nil for any other module.
func Replaceable(module string) []string {
	if module != "aws" {
		return nil
	}
	return []string{
		"aws_eks_access_entry", "aws_eks_access_policy_association", "aws_eks_pod_identity_association",
		"aws_iam_role_policy", "aws_iam_role_policy_attachment", "aws_route", "aws_route_table_association",
		"terraform_data",
	}
}
