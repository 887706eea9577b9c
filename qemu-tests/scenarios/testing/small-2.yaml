# The update of update.long.test.ts.
extends: small.yaml
version: "2"
images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -h, /www]
    files: [{ path: /www/index.html, content: version 2 }]
manifests:
  - content: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec: { containers: [{ name: web, image: "trivet.local/web:1" }] }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: 30080 }] }
