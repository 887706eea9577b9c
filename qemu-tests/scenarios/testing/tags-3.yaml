# An update of old-images.long.test.ts.
extends: small.yaml
name: tags
version: "3"
cluster: { expect: 1 }
images:
  - { name: damaged, debian: [busybox-static], command: [/usr/bin/busybox, "true"] }
