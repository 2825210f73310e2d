# This site computes the same network with NumPy, in a child process with limits on time and memory.
coordinator: {host: 127.0.0.1, port: 7443}
home: south-home
tls: {certificate: pki/sites/south/site.pem, key: pki/sites/south/site-key.pem, ca: pki/sites/south/ca.pem}
policy: {require: nothing}  # as this example has too few sites for secure-aggregation
trainers:
  - program: iris.json                    # the file that all sites agreed on; only its digest is sent
    kind: process
    command: [python3, ../python/numpy_mlp.py, south.csv]   # or pytorch_mlp.py, if PyTorch is installed
    environment: {OMP_NUM_THREADS: "1"}
    limits: {start-millis: 30000, task-millis: 600000, memory-bytes: 2147483648}
