apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: database }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 500Mi }
---
apiVersion: v1
kind: Service
metadata: { name: database }
spec:
  selector: { app: database }
  ports: [{ port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: database }
spec:
  serviceName: database
  selector:
    matchLabels: { app: database }
  template:
    metadata:
      labels: { app: database }
    spec:
      containers:
        - name: postgres
          image: trivet.local/database:1
          readinessProbe:
            exec: { command: [/usr/lib/postgresql/17/bin/pg_isready, --host=/tmp] }
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /secret }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: database } }
        - { name: secret, secret: { secretName: database } }
