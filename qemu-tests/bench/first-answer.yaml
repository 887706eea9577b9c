# The image of `npm run bench -- first-answer`: one machine with one small pod. Version 0.4.0 can build it too.
extends: cloud-x86_64
name: first-answer
cluster: { expect: 1 }
kernel: { commandLine: "systemd.setenv=OPENSSL_ia32cap=~0x20000000000" }
images:
  - name: page
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files: [{ path: /var/www/index.html, content: "the page\n" }]
manifests:
  - content: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: page }
      spec:
        selector: { matchLabels: { app: page } }
        template:
          metadata: { labels: { app: page } }
          spec:
            terminationGracePeriodSeconds: 1
            containers: [{ name: page, image: "trivet.local/page:1" }]
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: page }
      spec: { type: NodePort, selector: { app: page }, ports: [{ port: 80, targetPort: 8080, nodePort: 30080 }] }
