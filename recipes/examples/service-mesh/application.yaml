apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: { istio.io/dataplane-mode: ambient }
---
# Only pods of the mesh may connect, with mutual TLS.
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: { name: default, namespace: shop }
spec:
  mtls: { mode: STRICT }
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec:
  selector: { app: web }
  ports: [{ port: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: trivet.local/web:1
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: visitor, namespace: shop }
spec:
  selector:
    matchLabels: { app: visitor }
  template:
    metadata:
      labels: { app: visitor }
    spec:
      containers:
        - name: visitor
          image: trivet.local/web:1
          command: [busybox, sh, -c, "while sleep 10; do wget -qO- http://web:8080/; done"]
