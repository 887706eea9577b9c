# The published recipe, changed so that one emulated machine forms a cluster and runs a pod.
extends: ../../../recipes/raspberry-pi-5.yaml
name: pi-5
cluster: { expect: 1 }
update: { healthSeconds: 1200 }
files:
  # An arm64 machine cannot tell that it is emulated, and would spend all its time in V8's compiler.
  - path: /usr/lib/systemd/system/trivet-emulation.service.d/arm64.conf
    content: "[Unit]\nConditionArchitecture=\n"
images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files: [{ path: /var/www/index.html, content: "hello\n" }]
manifests:
  - content: |
      apiVersion: v1
      kind: Pod
      metadata: { name: web, labels: { app: web } }
      spec:
        containers: [{ name: web, image: "trivet.local/web:1" }]
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec:
        type: NodePort
        selector: { app: web }
        ports: [{ port: 8080, nodePort: 30080 }]
