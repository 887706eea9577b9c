# The image for booted-site.ts. The lab's router passes this registry's address on to the test.
extends: ../../../recipes/cloud-x86_64.yaml
name: powercut-pods
cluster: { expect: 1 }
registries: [{ host: 10.77.0.2, plainHttp: true }]
