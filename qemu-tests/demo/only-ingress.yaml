# Only the ingress may connect to the page.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: only-ingress }
spec:
  podSelector: { matchLabels: { app: page } }
  ingress:
    - from:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
          podSelector: { matchLabels: { app.kubernetes.io/name: trivet-ingress } }
