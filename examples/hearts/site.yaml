# How a hospital reads its file of the UCI archive: no header, and codes in place of words.
coordinator: {host: localhost, port: 7443}
tls: {certificate: site.pem, key: site-key.pem, ca: ca.pem}
home: home
data:
  path: processed.cleveland.data
  format: csv
  header: false
  columns:
    age: 1
    sex: {name: 2, values: {0: female, 1: male}}
    chest-pain: {name: 3, values: {1: typical, 2: atypical, 3: other, 4: none}}
    blood-pressure: {name: 4, gaps: [0]}
    cholesterol: {name: 5, gaps: [0]}   # 0 stands for "not measured"
    high-blood-sugar: {name: 6, values: {0: no, 1: yes}}
    ecg: {name: 7, values: {0: normal, 1: st-t, 2: hypertrophy}}
    max-heart-rate: 8
    exercise-angina: {name: 9, values: {0: no, 1: yes}}
    st-depression: 10
    disease: {name: 14, values: {0: healthy, 1: ill, 2: ill, 3: ill, 4: ill}}
