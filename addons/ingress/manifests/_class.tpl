{{- /* "true" if the class is the cluster's default, and otherwise empty. */ -}}
{{- define "isDefault" -}}
{{- $value := toString .Values.class.default -}}
{{- if or (eq $value "true") (and (eq $value "auto") (not .Neighbours.HaveDefault)) }}true{{ end -}}
{{- end -}}
