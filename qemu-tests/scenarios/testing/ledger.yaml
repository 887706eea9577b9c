# The image for released-cluster.long.test.ts, which also builds it with the previous release.
extends: ../../../recipes/cloud-x86_64.yaml
name: ledger
update: { healthSeconds: 1200 }
# The next three fields spare emulated processors, as in small.yaml.
agent:
  datastore: { heartbeatMilliseconds: 1000, electionMilliseconds: 5000 }
  updates: { settleMinutes: 0, drainMinutes: 1 }
kernel: { commandLine: "mitigations=off systemd.setenv=OPENSSL_ia32cap=~0x20000000000" }
files:
  - path: /usr/lib/systemd/system/trivet-console.service.d/off.conf
    content: |
      [Unit]
      ConditionPathExists=!/
  - path: /usr/lib/systemd/system/trivet-offered-update@.service.d/busy.conf
    content: |
      [Service]
      CPUWeight=100
images:
  - name: ledger
    debian: [busybox-static, sqlite3]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /www]
    files:
      - path: /www/cgi-bin/ledger
        mode: "0755"
        # Adds the query as a row, and then lists all rows.
        content: |
          #!/usr/bin/busybox sh
          rows=$(/usr/bin/sqlite3 -cmd '.timeout 30000' /data/ledger.db "pragma synchronous = extra;
            create table if not exists rows (n); insert into rows values ($QUERY_STRING); select n from rows") || exit
          printf 'Content-Type: text/plain\r\n\r\n%s\n' "$rows"
manifests:
  - content: |
      apiVersion: v1
      kind: Service
      metadata: { name: ledger }
      spec: { type: NodePort, selector: { app: ledger }, ports: [{ port: 8080, nodePort: 30080 }] }
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: ledger }
      spec:
        selector: { matchLabels: { app: ledger } }
        template:
          metadata: { labels: { app: ledger } }
          spec:
            terminationGracePeriodSeconds: 1
            containers:
              - { name: ledger, image: "trivet.local/ledger:1", volumeMounts: [{ name: data, mountPath: /data }] }
        volumeClaimTemplates:
          - metadata: { name: data }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 16Mi } } }
