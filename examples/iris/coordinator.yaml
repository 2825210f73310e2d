listen: {host: 127.0.0.1, port: 7443}
admin: {port: 7444}
home: coordinator-home
tls: {certificate: pki/coordinator.pem, key: pki/coordinator-key.pem, ca: pki/ca.pem}
