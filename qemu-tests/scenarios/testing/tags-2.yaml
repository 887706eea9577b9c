# An update of old-images.long.test.ts.
extends: small.yaml
name: tags
version: "2"
cluster: { expect: 1 }
