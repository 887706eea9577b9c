extends: emulated.yaml # cloud-x86_64, with patience for emulated machines
name: demo
edition: 2027
addons:
  load-balancer: { addresses: [10.77.0.200] }
  ingress: {}
images:
  - name: page
    debian: [busybox-static, lighttpd]
    command: [/usr/bin/page]
    files: [{ path: /usr/bin/page, source: page.sh, mode: "0755" }]
manifests: [page.yaml, shop.yaml, only-ingress.yaml]
