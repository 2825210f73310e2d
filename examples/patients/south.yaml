coordinator: {host: 127.0.0.1, port: 7443}
home: south-home
tls: {certificate: pki/sites/south/site.pem, key: pki/sites/south/site-key.pem, ca: pki/sites/south/ca.pem}
policy: {require: nothing}  # as this example has too few sites for secure-aggregation
data:
  path: south.csv
  columns:                                        # the job's name: how it is written here
    age: AGE_YEARS
    chest-pain: CHEST_PAIN
    smoker: {name: SMOKER, values: {N: no, Y: yes}}
    cholesterol: {name: CHOL_MMOL, factor: 38.67} # mmol/l to mg/dl
    disease: {name: DIAGNOSIS, values: {0: healthy, 1: ill}}
