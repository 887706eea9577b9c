# A database on one machine. Its data stays on that machine's disk.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: database }
spec:
  serviceName: database
  selector: { matchLabels: { app: database } }
  template:
    metadata: { labels: { app: database } }
    spec:
      containers:
        - name: database
          image: trivet.local/database:1
          readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 32Mi } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        { storageClassName: local, accessModes: [ReadWriteOnce], resources: { requests: { storage: 64Mi } } }
---
apiVersion: v1
kind: Service
metadata: { name: database }
spec:
  selector: { app: database }
  ports: [{ port: 6379 }]
---
# The disruption budget for the Deployment of the page (qemu-tests/demo/page.yaml).
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: page }
spec:
  minAvailable: 2
  selector: { matchLabels: { app: page } }
---
# Stands for a job that runs every night. It needs the database.
apiVersion: batch/v1
kind: CronJob
metadata: { name: nightly }
spec:
  schedule: "*/10 * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 20
  jobTemplate:
    spec:
      # The default gives up after five minutes, and an emulated database is often away for longer.
      backoffLimit: 100
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            - name: report
              image: trivet.local/database:1
              command: [/usr/bin/redis-cli, -h, database, RPUSH, reports, done]
