# The first version of old-images.long.test.ts. The later versions have none of its images.
extends: small.yaml
name: tags
cluster: { expect: 1 }
images:
  - name: early
    debian: [busybox-static]
    command: [/usr/bin/busybox, sh, -c, "cat /word; trap exit TERM; sleep 9999 & wait"]
    files: [{ path: /word, content: "version 1 of early\n" }]
  - name: late
    debian: [busybox-static]
    command: [/usr/bin/busybox, sh, -c, "cat /word; trap exit TERM; sleep 9999 & wait"]
    files: [{ path: /word, content: "version 1 of late\n" }]
  - name: rollback
    debian: [busybox-static]
    command: [/usr/bin/busybox, sh, -c, "cat /word; trap exit TERM; sleep 9999 & wait"]
    files: [{ path: /word, content: "version 1 of rollback\n" }]
