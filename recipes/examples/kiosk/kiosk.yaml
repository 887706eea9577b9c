extends: usb-x86_64
name: kiosk
version: "1.0"
edition: 2027
strict: true
# The browser does not fit into a default slot. An update cannot enlarge the slots, so leave room.
sizes: { slot: 1G }
kernel: { moduleSets: [graphics] }

cluster:
  name: kiosk
  expect: 1

devices:
  screen: { path: [/dev/dri, /dev/input] }

images:
  - name: page
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files: [{ path: /var/www/index.html, source: index.html }]
    user: "65534:65534"
  - name: browser
    debian: [cage, chromium, busybox, ca-certificates, fonts-dejavu-core]
    command: [/usr/bin/busybox, sh, /start-browser.sh]
    files: [{ path: /start-browser.sh, source: start-browser.sh }]
    user: "65534:65534"

manifests: [pods.yaml]
