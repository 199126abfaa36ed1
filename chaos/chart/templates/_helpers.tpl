{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* A Service's name begins with a letter. A pod's label holds the StatefulSet's name and 11 more characters. */}}
{{- define "tidemark.name" -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) -}}
{{- fail "the release's name names the Service: expected at most 52 letters, digits and -, with a letter first" -}}
{{- end -}}
{{- .Release.Name | quote -}}
{{- end -}}

{{- define "tidemark.selector" -}}
app.kubernetes.io/name: tidemark
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "tidemark.labels" -}}
{{ include "tidemark.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The members that all containers of the pod have. */}}
{{- define "tidemark.container" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion -}}
{{- if kindIs "float64" $tag }}{{ $tag = int64 $tag }}{{ end -}}
image: {{ printf "%s:%v" .Values.image.repository $tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy | default "IfNotPresent" }}
securityContext: {{ .Values.securityContext | default dict | toJson }}
resources: {{ .Values.resources | default dict | toJson }}
{{- end -}}

{{/* The name of the ConfigMap of tables, or nothing. */}}
{{- define "tidemark.tables" -}}
{{- if and .Values.tables.files .Values.tables.existingConfigMap -}}
{{- fail "tables: expected files or existingConfigMap, not both" -}}
{{- else if .Values.tables.files -}}
{{- .Release.Name }}-tables
{{- else -}}
{{- .Values.tables.existingConfigMap | default "" -}}
{{- end -}}
{{- end -}}

{{/*
`tidemark up` refuses a URL with a password too, but by then it would be in a ConfigMap. The patterns find: a colon in
the user's part; the same if the password has a / or an @; a port that is no number, which is the beginning of a
password with a / and a ?; and a parameter whose name is a secret's, or is percent-encoded.
*/}}
{{- define "tidemark.checkStoreUrl" -}}
{{- if not (regexMatch "^postgres(ql)?://" .) -}}
{{- fail "store: expected a URL such as postgresql://USER@HOST:PORT/DATABASE" -}}
{{- end -}}
{{- $rest := regexReplaceAll "^[a-z]+://" . "" | lower -}}
{{- range list "^[^@/]*(:|%3a)[^@/]*@" "^[^?]*(:|%3a)[^?]*@" "^[^@/?\\[]*:[0-9]*[^0-9,/?]" "[?&][^=?&]*(password|secret|scram_|%)" -}}
{{- if regexMatch . $rest -}}
{{- fail "store: a URL has a password: put it into a Secret with the key pgpass, and name that Secret in storeSecret" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "tidemark.checkStore" -}}
{{- if not .Values.store -}}
{{- if or .Values.storeName .Values.storeSecret }}{{ fail "storeName and storeSecret need store" }}{{ end -}}
{{- else if kindIs "string" .Values.store -}}
{{- include "tidemark.checkStoreUrl" .Values.store -}}
{{- else -}}
{{- range $region, $url := .Values.store -}}
{{- if not (has $region $.Values.regions) }}{{ fail "store: a key of the mapping is none of regions" }}{{ end -}}
{{- include "tidemark.checkStoreUrl" $url -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The file of `tidemark up --config`. */}}
{{- define "tidemark.config" -}}
{{- $config := .Values.config | default dict | deepCopy -}}
{{- $refusals := dict
    "service" "the pod has neither your service nor a port for the load balancer"
    "health" "it needs config.service"
    "routing" "it needs config.service"
    "switch" "it needs config.service"
    "sandbox" "it needs config.service"
    "allow_port" "it needs config.sandbox"
    "control" "the control API stays on the pod's loopback address; use kubectl port-forward"
    "listen" "the front door listens on all addresses of the pod"
    "port" "use the value service.port"
    "data" "the data is on the volume at /data"
    "only_regions" "the pod starts no Region on demand; use the value regions"
    "regions" "use the value regions"
    "witness" "use the value witness"
    "pass_credentials" "the pod runs none of your commands"
    "env" "the pod runs none of your commands"
    "drill" "it is for `tidemark drill`"
    "store" "use the value store"
    "store_name" "use the value storeName" -}}
{{- range $key, $reason := $refusals -}}
{{- if hasKey $config $key }}{{ fail (printf "config.%s can't be set: %s" $key $reason) }}{{ end -}}
{{- end -}}
{{- $allowed := list
    "account" "allow_host" "allow_origin" "allow_reset" "auth" "auto_scaling" "capacity" "clock" "copies" "dax" "durability"
    "endpoint_port" "functions" "homes" "items" "journal" "kinesis" "limits" "links" "log_level" "mrsc" "parameters"
    "peer_tls" "realistic" "replicate" "restart_crashed" "s3" "seed" "tables" "tls" "transitions" -}}
{{- range $key, $_ := $config -}}
{{- if not (has $key $allowed) }}{{ fail (printf "config.%s is unknown: expected one of %s" $key (join ", " $allowed)) }}{{ end -}}
{{- end -}}
{{- if and .Values.store (eq (get $config "durability" | toString) "os") -}}
{{- fail "config.durability can't be os with store: a failover would lose writes, and a pod on a new volume would not notice" -}}
{{- end -}}
{{- /* Helm reads bare digits as a number, which has lost its leading zeros. */ -}}
{{- $accounts := get $config "account" -}}
{{- range kindIs "slice" $accounts | ternary $accounts (list $accounts) -}}
{{- if not (kindIs "string" .) }}{{ fail "config.account: expected text: put an account in quotes, or use --set-string" }}{{ end -}}
{{- end -}}
{{- /* Helm reads a bare `on` or `off` as a truth. */ -}}
{{- range list "auto_scaling" "capacity" "journal" "tls" -}}
{{- if kindIs "bool" (get $config .) }}{{ $_ := set $config . (get $config . | ternary "on" "off") }}{{ end -}}
{{- end -}}
{{- if not (hasKey $config "restart_crashed") }}{{ $_ := set $config "restart_crashed" true }}{{ end -}}
{{- if and (include "tidemark.tables" .) (not (hasKey $config "tables")) -}}
{{- $_ := set $config "tables" (list "/etc/tidemark/tables") -}}
{{- end -}}
{{- include "tidemark.checkStore" . -}}
{{- range $key, $value := dict "regions" .Values.regions "witness" .Values.witness "store" .Values.store "store_name" .Values.storeName -}}
{{- if $value }}{{ $_ := set $config $key $value }}{{ end -}}
{{- end -}}
{{- toYaml $config -}}
{{- end -}}
