{{- $secret := required "secret is missing: values.yaml says what it holds" .Values.secret | quote }}
{{- $coordinator := eq .Values.role "coordinator" }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name | quote }}}
spec:
  replicas: 1 # a state directory belongs to one process
  serviceName: {{ .Release.Name | quote }}
  selector:
    matchLabels: {app.kubernetes.io/instance: {{ .Release.Name | quote }}}
  template:
    metadata:
      labels: {app.kubernetes.io/instance: {{ .Release.Name | quote }}}
      annotations: {values: {{ toJson .Values | sha256sum | quote }}} # a change restarts the pod
    spec:
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: tributary
          image: {{ required "image is missing: build one from deploy/Dockerfile" .Values.image | quote }}
          workingDir: /var/lib/tributary
          resources: {{ toJson .Values.resources }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          {{- if $coordinator }}
          # Invitations and revocations are written beside the certificates, so these go to the volume.
          command: [sh, -ec]
          args:
            - |
              umask 077
              [ -f pki/issuer.pem ] || mkdir -p pki/invitations pki/issued pki/revoked
              cp -f /secret/*.pem pki/
              exec tributary coordinator start --config /etc/tributary/coordinator.yaml
          ports: [{containerPort: 7443}]
          {{- else }}
          command: [sh, -ec]
          args:
            - |
              install -D -m 600 /etc/tributary/client.yaml site/client.yaml
              exec tributary client join /secret/invitation --dir site
          env:
            - name: HTTPS_PROXY
              valueFrom: {secretKeyRef: {name: {{ $secret }}, key: proxy, optional: true}}
          {{- end }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/tributary}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: config, mountPath: /etc/tributary, readOnly: true}
            {{- if not $coordinator }}
            - {name: data, mountPath: /data, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: {{ $secret }}, defaultMode: 288}} # 0440
        - {name: config, configMap: {name: {{ .Release.Name | quote }}}}
        {{- if not $coordinator }}
        - name: data
          persistentVolumeClaim: {claimName: {{ required "dataClaim is missing" .Values.dataClaim | quote }}, readOnly: true}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage }}}}
