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
# Within the mesh, only front may call web.
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: web, namespace: shop }
spec:
  selector:
    matchLabels: { app: web }
  rules:
    - from: [{ source: { principals: [cluster.local/ns/shop/sa/front] } }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: front, namespace: shop }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: front, namespace: shop }
spec:
  selector:
    matchLabels: { app: front }
  template:
    metadata:
      labels: { app: front }
    spec:
      serviceAccountName: front
      containers:
        - name: front
          image: trivet.local/web:1
          command: [busybox, httpd, -f, -p, "8080", -h, /front] # answers with what web says
---
apiVersion: v1
kind: Service
metadata: { name: front, namespace: shop }
spec:
  selector: { app: front }
  ports: [{ port: 8080 }]
---
# Trivet's ingress is outside the mesh, so front must also accept connections without mutual TLS.
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: { name: front, namespace: shop }
spec:
  selector:
    matchLabels: { app: front }
  mtls: { mode: PERMISSIVE }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: front, namespace: shop }
spec:
  defaultBackend:
    service: { name: front, port: { number: 8080 } }
