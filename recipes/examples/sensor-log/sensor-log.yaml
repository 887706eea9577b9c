extends: usb-x86_64
name: sensor-log
version: "1.0"
compose: compose.yaml
images: [{ name: app, node: app }] # instead of the Dockerfile, so that the build needs no Docker
sizes: { slot: 2G }
cluster:
  name: sensor-log
  expect: 1
