role: coordinator # or client
image: "" # built from ../Dockerfile
# The name of a Secret. A coordinator's holds ca.pem, and issuer, coordinator and receipts as .pem and
# -key.pem; never ca-key.pem. A client's holds "invitation", and "proxy" if it needs one.
secret: ""
imagePullSecrets: []
storage: 10Gi
storageClass: null
resources: {}
requirePostQuantum: false
service: {type: LoadBalancer, port: 7443, annotations: {}} # of a coordinator
dataClaim: "" # of a client: a PersistentVolumeClaim, which it sees as /data
# Its client.yaml but for tls and home, such as
#   {coordinator: {host: fed.example.org, port: 7443}, data: /data/patients.csv, policy: {require: secure-aggregation}}
# Without policy.require, the site takes only jobs with differential privacy.
client: null
