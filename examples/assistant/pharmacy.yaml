coordinator: {host: 127.0.0.1, port: 7443}
home: pharmacy-home
tls: {certificate: pki/sites/pharmacy/site.pem, key: pki/sites/pharmacy/site-key.pem, ca: pki/sites/pharmacy/ca.pem}
policy: {require: nothing}  # as this example has too few sites for secure-aggregation
data: sites/pharmacy
