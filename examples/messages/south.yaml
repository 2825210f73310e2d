coordinator: {host: 127.0.0.1, port: 7443}
home: south-home
tls: {certificate: pki/sites/south/site.pem, key: pki/sites/south/site-key.pem, ca: pki/sites/south/ca.pem}
policy: {require: nothing}  # as this example has too few sites for secure-aggregation
data: {path: south.csv, text: text, label: topic}
training: {threads: 1}
