# The published recipe, changed so that one machine forms a cluster. All tests with one machine share this image.
extends: ../../../recipes/cloud-x86_64.yaml
name: alone
cluster: { expect: 1 }
# Most tests need no containers. containers.long.test.ts switches them on.
node: { containers: off }
kernel: { sysctls: { vm.swappiness: "13" } }
# For containers.long.test.ts. The other tests do not start these units.
enable: [check-containers.path]
files:
  - { path: /usr/lib/systemd/system/check-containers.path, source: check-containers.path }
  - { path: /usr/lib/systemd/system/check-containers.service, source: check-containers.service }
  - { path: /usr/lib/trivet/check-containers, source: check-containers.sh, mode: "0755" }
  - { path: /usr/lib/trivet/check-containers.nft, source: check-containers.nft }
images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files: [{ path: /var/www/index.html, content: "hello\n" }]
  - { name: mesh, debian: [busybox-static, iptables], command: [/usr/bin/busybox, sh] }
# The cluster creates this object by itself.
manifests:
  - content: |
      apiVersion: v1
      kind: ConfigMap
      metadata: { name: menu }
      data: { today: soup }
