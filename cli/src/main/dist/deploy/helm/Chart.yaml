apiVersion: v2
name: tributary
description: A coordinator or a client of a Tributary federation
version: 0.6.0
appVersion: 0.6.0
