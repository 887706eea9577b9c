# PostgreSQL on a replicated volume.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: postgres }
spec:
  serviceName: postgres
  selector: { matchLabels: { app: postgres } }
  template:
    metadata: { labels: { app: postgres } }
    spec:
      securityContext: { fsGroup: 65534, fsGroupChangePolicy: OnRootMismatch }
      containers:
        - name: postgres
          image: trivet.local/postgres:1
          resources: { requests: { cpu: 300m, memory: 64Mi } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        storageClassName: replicated
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: postgres }
spec:
  type: NodePort
  selector: { app: postgres }
  ports: [{ port: 5432, nodePort: 30080 }]
