apiVersion: v2
name: tributary
description: A coordinator or a client of a Tributary federation
version: 0.2.0
appVersion: 0.2.0
