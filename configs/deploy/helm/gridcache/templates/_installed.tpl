{{/* What depends on the release as it is installed. 'helm template' sees none, and renders a new one. */}}

{{- define "gridcache.installedSet" -}}
{{- lookup "apps/v1" "StatefulSet" .Release.Namespace (include "gridcache.name" .) | toJson -}}
{{- end }}

{{- define "gridcache.installedSettings" -}}
{{- lookup "v1" "ConfigMap" .Release.Namespace (include "gridcache.name" .) | dig "data" "gridcached.yaml" "{}" -}}
{{- end }}

{{/* Only with OrderedReady does a rolling update wait for all pods. A StatefulSet cannot change its policy. */}}
{{- define "gridcache.podManagementPolicy" -}}
{{- $installed := include "gridcache.installedSet" . | fromJson | dig "spec" "podManagementPolicy" "" -}}
{{- $policy := .Values.podManagementPolicy | default $installed | default "OrderedReady" -}}
{{- if and $installed (ne $policy $installed) -}}
{{- fail (printf "podManagementPolicy is %s, and Kubernetes cannot change it. Run '%s', which keeps the pods, and upgrade again" $installed (include "gridcache.orphanCommand" .)) -}}
{{- end -}}
{{- $policy -}}
{{- end }}

{{- define "gridcache.orphanCommand" -}}
kubectl --namespace {{ .Release.Namespace }} delete statefulset {{ include "gridcache.name" . }} --cascade=orphan
{{- end }}

{{/* Not empty if the release has the policy Parallel only because it was installed with it. */}}
{{- define "gridcache.inheritsParallel" -}}
{{- if and (not .Values.podManagementPolicy) (eq (include "gridcache.podManagementPolicy" .) "Parallel") }}true{{ end -}}
{{- end }}

{{/* Refuses an upgrade whose pods could not join the running ones, or that would stop a second pod. */}}
{{- define "gridcache.checkUpgrade" -}}
{{- $set := include "gridcache.installedSet" . | fromJson -}}
{{- /* Without a StatefulSet, its pods may still run. */ -}}
{{- $podCount := ternary (dig "status" "replicas" 0 $set) 2 (hasKey $set "status") | int -}}
{{- $old := include "gridcache.installedSettings" . | fromYaml -}}
{{- $new := include "gridcache.settings" . | fromYaml -}}
{{- if and $old (gt $podCount 0) (gt (max $podCount .Values.replicas) 1) -}}
{{- range $setting, $value := dict "replica_count" "copiesPerKey" "cluster_name" "clusterName" -}}
{{- if ne (get $old $setting | toString) (get $new $setting | toString) -}}
{{- fail (printf "%s cannot change from %v to %v while the cluster runs, because the nodes would refuse each other. Keep %v, or install another release and import the keys" $value (get $old $setting) (get $new $setting) (get $old $setting)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $availableCount := dig "status" "availableReplicas" 0 $set | int -}}
{{- $wantedCount := dig "spec" "replicas" 0 $set | int -}}
{{- if and (include "gridcache.inheritsParallel" .) (lt $availableCount $wantedCount) -}}
{{- fail (printf "only %d of %d pods are available, and with podManagementPolicy Parallel an upgrade would stop another. Wait for them; or run '%s', which keeps the pods, and upgrade again; or set podManagementPolicy=Parallel to upgrade anyway" $availableCount $wantedCount (include "gridcache.orphanCommand" .)) -}}
{{- end -}}
{{- end }}
