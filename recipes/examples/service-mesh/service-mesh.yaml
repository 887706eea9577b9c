extends: usb-x86_64
name: service-mesh
version: "1.0"
edition: 2027
strict: true
sizes: { slot: 1G }

cluster:
  name: service-mesh
  expect: 1

addons:
  ingress: {}

# The folder "istio" is an unpacked release of Istio.
charts:
  - name: base
    chart: istio/manifests/charts/base
    namespace: istio-system
    values:
      # Istio would change "Ignore" to "Fail" by itself, and the cluster would change it back.
      base: { validationFailurePolicy: Fail }
  - name: istiod
    chart: istio/manifests/charts/istio-control/istio-discovery
    namespace: istio-system
    values:
      profile: ambient
      base: { validationFailurePolicy: Fail }
      autoscaleEnabled: false
      resources:
        requests: { cpu: 100m, memory: 256Mi }
  - name: cni
    chart: istio/manifests/charts/istio-cni
    namespace: istio-system
    values: { profile: ambient }
  - name: ztunnel
    chart: istio/manifests/charts/ztunnel
    namespace: istio-system
pullImages: true

images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /www]
    user: "65534:65534"
    files:
      - { path: /www/index.html, content: "Hello from the mesh.\n" }
      - path: /front/cgi-bin/index.cgi
        mode: "0755"
        content: |
          #!/usr/bin/busybox sh
          printf 'Content-Type: text/plain\r\n\r\n'
          wget -T 5 -qO- http://web:8080/ 2>&1

manifests: [application.yaml]
