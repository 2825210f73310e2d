# This site computes the network of iris.json with DL4J, inside its client.
coordinator: {host: 127.0.0.1, port: 7443}
home: north-home
tls: {certificate: pki/sites/north/site.pem, key: pki/sites/north/site-key.pem, ca: pki/sites/north/ca.pem}
policy: {require: nothing}  # as this example has too few sites for secure-aggregation
trainers:
  - program: iris.json
    kind: multi-layer-network             # or computation-graph, samediff: docs/how-to/trainers.md
    data: {path: north.csv, label: species}
