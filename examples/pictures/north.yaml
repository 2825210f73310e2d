coordinator: {host: 127.0.0.1, port: 7443}
home: north-home
tls: {certificate: pki/sites/north/site.pem, key: pki/sites/north/site-key.pem, ca: pki/sites/north/ca.pem}
policy: {require: nothing}  # as this example has too few sites for secure-aggregation
data: north
