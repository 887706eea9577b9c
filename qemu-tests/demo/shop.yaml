# The page's name. The site's own CA signs its certificate.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec:
  tls: [{ hosts: [shop.example.net] }]
  rules:
    - host: shop.example.net
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: page, port: { number: 80 } } } }]
