# A package with an application. Its page needs the ingress, DNS, a Service and the path between two pods.
extends: linux
name: shop
version: "1"
cluster: { name: shop, secret: the secret of these scenarios, expect: 1 }
addons: [ingress]
update: { healthSeconds: 180 }
agent: { updates: { settleMinutes: 0 } }
images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files:
      - { path: /var/www/index.html, content: "the page of the shop\n" }
      - path: /var/www/cgi-bin/back
        mode: "0755"
        content: |
          #!/usr/bin/busybox sh
          echo
          exec /usr/bin/busybox wget -qO- http://back:8080/
manifests:
  - content: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: front }
      spec:
        selector: { matchLabels: { app: front } }
        template:
          metadata: { labels: { app: front } }
          spec: { containers: [{ name: web, image: "trivet.local/web:1" }] }
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: back }
      spec:
        selector: { matchLabels: { app: back } }
        template:
          metadata: { labels: { app: back } }
          spec: { containers: [{ name: web, image: "trivet.local/web:1" }] }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: front }
      spec: { selector: { app: front }, ports: [{ port: 8080 }] }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: back }
      spec: { selector: { app: back }, ports: [{ port: 8080 }] }
      ---
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: { name: front }
      spec: { defaultBackend: { service: { name: front, port: { number: 8080 } } } }
