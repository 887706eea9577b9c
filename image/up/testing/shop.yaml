# A recipe with an application, with settings that apply to local nodes, and with some that do not.
extends: busybox.yaml
name: shop
node: { labels: { example.com/room: kitchen } }
kernel: { modules: [dummy], sysctls: { vm.swappiness: "13" } }
data: { maxSize: 2G }
manifests:
  - content: |
      apiVersion: v1
      kind: Pod
      metadata: { name: shop }
      spec:
        nodeSelector: { example.com/room: kitchen, kubernetes.io/hostname: node-2 }
        containers:
          - name: shop
            image: trivet.local/busybox:1
            command: [sh, -c, "echo open >/index.html; echo 'shop 192.0.2.9' >/names; dnsd -c /names & httpd -f -h /"]
            ports: [{ containerPort: 80, hostPort: 80 }, { containerPort: 53, hostPort: 5300, protocol: UDP }]
