# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tidemark.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
data:
  tidemark.yaml: |
    {{- include "tidemark.config" . | nindent 4 }}
{{- with .Values.tables.files }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tidemark.tables" $ | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "tidemark.labels" $ | nindent 4 }}
data: {{ toJson . }}
{{- end }}
