role: coordinator # or client
image: "" # built from ../Dockerfile
# The name of a Secret. A coordinator's holds ca.pem, and issuer, coordinator and receipts as .pem and
# -key.pem; never ca-key.pem. A client's holds "invitation", and "proxy" if it needs one.
secret: ""
storage: 10Gi
resources: {}
requirePostQuantum: false
service: {type: LoadBalancer, port: 7443} # of a coordinator
data: {claim: "", path: ""} # of a client: a PersistentVolumeClaim, and the file or directory in it
joinOptions: [] # of a client, such as [--decimal-comma]
