apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: external, namespace: knative-serving }
spec:
  gatewayClassName: trivet
  listeners: [{ name: http, port: 80, protocol: HTTP, allowedRoutes: { namespaces: { from: All } } }]
---
# Pods call functions through this Gateway, also those with the visibility "cluster-local".
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: local
  namespace: knative-serving
  annotations: { trivet/source-ranges: 127.0.0.1/32 } # The cluster's own pods and machines always pass.
spec:
  gatewayClassName: trivet
  addresses: [{ type: IPAddress }]
  listeners: [{ name: http, port: 80, protocol: HTTP, allowedRoutes: { namespaces: { from: All } } }]
