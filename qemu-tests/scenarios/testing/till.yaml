# The image for released-claim.long.test.ts, which also builds it with version 0.2.0.
extends: ../../../recipes/cloud-x86_64.yaml
name: till
cluster: { expect: 1 }
files:
  # While the pod's file exists, no version passes its trial.
  - path: /usr/lib/systemd/system/trivet-health.service.d/hold.conf
    content: |
      [Unit]
      After=var.mount
      ConditionPathExists=!/var/lib/till/hold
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
                # Each start adds an x to the page. The third start allows the trial to pass.
                args:
                  - >-
                    printf x >>/data/index.html; touch /host/hold; ! grep -q xxx /data/index.html || rm /host/hold;
                    sync; exec httpd -f -p 80 -h /data
                volumeMounts: [{ name: data, mountPath: /data }, { name: host, mountPath: /host }]
            volumes: [{ name: host, hostPath: { path: /var/lib/till, type: DirectoryOrCreate } }]
        volumeClaimTemplates:
          - metadata: { name: data }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
