# For tests that start the demo's page by commands: the recipe has its container image, but no manifests or addons.
extends: emulated.yaml
name: page
images:
  - name: page
    debian: [busybox-static, lighttpd]
    command: [/usr/bin/page]
    files: [{ path: /usr/bin/page, source: page.sh, mode: "0755" }]
