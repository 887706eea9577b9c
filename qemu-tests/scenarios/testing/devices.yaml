# Two PCs that read a meter, for devices.long.test.ts. The reader never opens the device a second time.
extends: ../../../recipes/usb-x86_64.yaml
name: devices
cluster: { expect: 2 }
node: { timeZone: Asia/Kolkata }
console: [ttyS0]
devices:
  meter: { usb: "0403:6001", serial: "A0017" }
images:
  - { name: shell, debian: [busybox-static], command: [/usr/bin/busybox, sleep, "999999"] }
manifests:
  - content: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: reader }
      spec:
        strategy: { type: Recreate }
        selector: { matchLabels: { app: reader } }
        template:
          metadata: { labels: { app: reader } }
          spec:
            terminationGracePeriodSeconds: 1
            securityContext: { runAsUser: 1000, runAsGroup: 1000 }
            containers:
              - name: main
                image: trivet.local/shell:1
                command: [/usr/bin/busybox, sh, -c, "date +%z; cat /dev/meter; sleep 999999"]
                securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
                resources: { limits: { devices.trivet/meter: 1 } }
      ---
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: other }
      spec:
        selector: { matchLabels: { app: other } }
        template:
          metadata: { labels: { app: other } }
          spec: { containers: [{ name: main, image: "trivet.local/shell:1" }] }
