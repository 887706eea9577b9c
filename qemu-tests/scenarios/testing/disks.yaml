# One machine with encrypted data and further disks, for one-machine/volumes.long.test.ts.
extends: ../../../recipes/cloud-x86_64.yaml
name: disks
cluster: { expect: 1 }
data: { encrypt: tpm2 }
node:
  disks:
    - { name: big, kind: virtio, minSize: 1G, use: [volumes, images] }
    - { name: used, serial: extra1 }
images:
  - { name: web, debian: [busybox-static], command: [/usr/bin/busybox, sh] }
