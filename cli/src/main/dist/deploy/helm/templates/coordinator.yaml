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
metadata: {name: {{ .Release.Name | quote }}}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  externalTrafficPolicy: Local # the limits for each address need the real one
  {{- end }}
  selector: {app.kubernetes.io/instance: {{ .Release.Name | quote }}}
  ports: [{name: sites, port: {{ .Values.service.port }}, targetPort: 7443}]
{{- else if ne .Values.role "client" }}
{{- fail "role must be coordinator or client" }}
{{- end }}
