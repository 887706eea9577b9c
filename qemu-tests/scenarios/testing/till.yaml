# The image for refused-update.long.test.ts, which also builds it with version 0.4.0.
extends: ../../../recipes/cloud-x86_64.yaml
name: till
cluster: { expect: 1 }
images:
  - { name: till, debian: [busybox-static], command: [/usr/bin/busybox, sh, -c] }
manifests:
  - content: |
      apiVersion: v1
      kind: Service
      metadata: { name: till }
      spec: { type: NodePort, selector: { app: till }, ports: [{ port: 80, nodePort: 30080 }] }
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: till }
      spec:
        selector: { matchLabels: { app: till } }
        template:
          metadata: { labels: { app: till } }
          spec:
            terminationGracePeriodSeconds: 1
            containers:
              - name: till
                image: trivet.local/till:1
                command: [/usr/bin/busybox, sh, -c]
                # Each start adds an x to the page.
                args: ['printf x >>/data/index.html; sync; exec httpd -f -p 80 -h /data']
                volumeMounts: [{ name: data, mountPath: /data }]
        volumeClaimTemplates:
          - metadata: { name: data }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
