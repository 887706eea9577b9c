extends: usb-x86_64
name: functions
version: "1.0"
edition: 2027
strict: true
sizes: { slot: 1G }

cluster:
  name: functions
  expect: 1

addons:
  # These are addresses of "trivet up". At a site, name two free addresses of its network.
  load-balancer: { addresses: [192.168.77.200-192.168.77.201] }
  ingress: { address: 192.168.77.200 }

kustomize: [knative]
pullImages: true

images:
  # Add the sidecar of each function, whose name is "queue-sidecar-image" in serving-core.yaml:
  # - pull: NAME
  - name: hello
    debian: [busybox-static]
    # A function must end on SIGTERM, or its pod stays for five more minutes.
    command: [/usr/bin/busybox, sh, -c, "trap exit TERM; httpd -f -p 8080 -h /www & wait"]
    user: "65534:65534"
    files: [{ path: /www/index.html, content: "Hello from a function.\n" }]

manifests: [gateways.yaml, hello.yaml]
