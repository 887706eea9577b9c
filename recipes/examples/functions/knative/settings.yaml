apiVersion: v1
kind: ConfigMap
metadata: { name: config-network, namespace: knative-serving }
data:
  ingress-class: gateway-api.ingress.networking.knative.dev
---
# Without the field "service", Knative probes a Gateway at its address. Trivet's ingress has no pods to probe.
apiVersion: v1
kind: ConfigMap
metadata: { name: config-gateway, namespace: knative-serving }
data:
  external-gateways: |
    - { class: trivet, gateway: knative-serving/external, supported-features: [HTTPRouteRequestTimeout] }
  local-gateways: |
    - { class: trivet, gateway: knative-serving/local, supported-features: [HTTPRouteRequestTimeout] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: config-domain, namespace: knative-serving }
data:
  example.net: ""
---
# Knative asks a registry for the digest of each tag, but the recipe's own images are in no registry.
apiVersion: v1
kind: ConfigMap
metadata: { name: config-deployment, namespace: knative-serving }
data:
  registries-skipping-tag-resolving: trivet.local
