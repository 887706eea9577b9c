extends: usb-x86_64
name: dns-filter
version: "1.0"
edition: 2027
strict: true
sizes: { slot: 1G }

cluster:
  name: dns-filter
  expect: 1

images:
  - name: dnsmasq
    debian: [dnsmasq-base]
    command:
      [
        /usr/sbin/dnsmasq,
        --keep-in-foreground,
        --log-facility=-,
        --pid-file,
        --conf-file=/config/dnsmasq.conf,
      ]
    user: "65534:65534"

kustomize: [filter]
