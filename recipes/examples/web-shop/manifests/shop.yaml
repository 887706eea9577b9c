apiVersion: batch/v1
kind: Job
metadata: { name: migrate }
spec:
  backoffLimit: 100
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: migrate
          image: trivet.local/shop:1
          command: [python3, /app/migrate.py]
          envFrom: [{ secretRef: { name: database } }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: shop }
spec:
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      containers:
        - name: shop
          image: trivet.local/shop:1
          envFrom: [{ secretRef: { name: database } }]
          ports: [{ containerPort: 8080, hostPort: 80 }]
          readinessProbe:
            httpGet: { port: 8080 }
            timeoutSeconds: 5
