# The image for one-machine/set-up-page.long.test.ts: a PC with three emulated radios. The machine keeps the first. A
# router and a phone each get another one, in a network namespace of their own.
extends: ../../../recipes/usb-x86_64.yaml
name: set-up-page
cluster: { expect: 1 }
node: { containers: off }
network: { wifi: {} }
packages: [hostapd, iw]
sizes: { slot: 384M }
console: [ttyS0]
kernel:
  wifiDrivers: [realtek]
  modules: [mac80211_hwsim]
  commandLine: "systemd.journald.forward_to_console=1"
enable: [shop.service]
files:
  - path: /usr/lib/systemd/system/shop.service
    content: |
      [Unit]
      After=trivet-card-names.service
      [Service]
      ExecStart=/usr/bin/busybox sh /usr/lib/shop
  # Shortens the three minutes without contact to one.
  - {
      path: /usr/lib/systemd/system/trivet-contact.timer.d/test.conf,
      content: "[Timer]\nOnUnitActiveSec=25\n",
    }
  - { path: /usr/lib/shop, source: set-up-page.sh }
  - path: /usr/lib/take-lease
    mode: "0755"
    content: |
      #!/usr/bin/busybox sh
      [ "$1" = bound ] || exit 0
      /usr/bin/ip address replace "$ip/$mask" dev "$interface"
      echo "lease $ip router $router dns $dns"
