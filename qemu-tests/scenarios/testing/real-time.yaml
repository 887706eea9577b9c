# A real-time kernel with a driver from outside, for one-machine/real-time.long.test.ts.
extends: ../../../recipes/cloud-x86_64.yaml
name: real-time
cluster: { expect: 1 }
kernel: { flavour: rt, drivers: [v4l2loopback-dkms] }
devices:
  camera: { path: /dev/video0 }
images:
  - { name: shell, debian: [busybox-static], command: [/usr/bin/busybox, sleep, "999999"] }
manifests:
  - content: |
      apiVersion: v1
      kind: Pod
      metadata: { name: camera }
      spec:
        securityContext: { runAsUser: 1000, runAsGroup: 1000 }
        containers:
          - name: main
            image: trivet.local/shell:1
            command: [/usr/bin/busybox, sh, -c]
            args:
              - |
                while echo a frame; do sleep 5; done >/dev/video0 &
                until dd if=/dev/video0 bs=100 count=1; do sleep 5; done
                sleep 999999
            securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
            resources: { limits: { devices.trivet/camera: 1 } }
      ---
      apiVersion: v1
      kind: Pod
      metadata: { name: observer }
      spec:
        hostPID: true
        containers:
          - { name: main, image: "trivet.local/shell:1", securityContext: { privileged: true } }
