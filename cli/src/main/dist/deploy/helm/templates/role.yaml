{{- if eq .Values.role "coordinator" }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name | quote }}}
data:
  coordinator.yaml: |
    home: /var/lib/tributary/home
    tls: {directory: /var/lib/tributary/pki, require-post-quantum: {{ .Values.requirePostQuantum }}}
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name | quote }}, annotations: {{ toJson .Values.service.annotations }}}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  externalTrafficPolicy: Local # the limits for each address need the real one
  {{- end }}
  selector: {app.kubernetes.io/instance: {{ .Release.Name | quote }}}
  ports: [{name: sites, port: {{ .Values.service.port }}, targetPort: 7443}]
{{- else if eq .Values.role "client" }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name | quote }}}
data:
  client.yaml: |
    home: home
    tls: {certificate: site.pem, key: site-key.pem, ca: ca.pem, require-post-quantum: {{ .Values.requirePostQuantum }}}
    {{- required "client is missing: see values.yaml" .Values.client | toYaml | nindent 4 }}
{{- else }}
{{- fail "role must be coordinator or client" }}
{{- end }}
