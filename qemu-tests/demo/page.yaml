# Three copies of the page, which every machine shows at port 30080.
apiVersion: apps/v1
kind: Deployment
metadata: { name: page }
spec:
  replicas: 3
  selector: { matchLabels: { app: page } }
  template:
    metadata: { labels: { app: page } }
    spec:
      containers:
        - name: page
          image: trivet.local/page:1
          env: [{ name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 2, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 8Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: page }
spec:
  type: NodePort
  selector: { app: page }
  ports: [{ port: 80, targetPort: 8080, nodePort: 30080 }]
