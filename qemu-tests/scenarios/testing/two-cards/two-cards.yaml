# The image for one-machine/two-cards.long.test.ts.
extends: ../../../../recipes/cloud-x86_64.yaml
name: two-cards
cluster: { expect: 1 }
# The kernel forwards from the first moment, long before the agent runs.
kernel: { sysctls: { net.ipv4.ip_forward: "1", net.ipv6.conf.all.forwarding: "1" } }
addons: { dashboard: { enabled: true } }
compose: compose.yaml
images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files:
      - path: /var/www/cgi-bin/who
        mode: "0755"
        content: |
          #!/usr/bin/busybox sh
          echo
          ip -o address show dev eth0 scope global
      - path: /var/www/cgi-bin/database
        mode: "0755"
        content: |
          #!/usr/bin/busybox sh
          echo
          wget -O - http://database:8080/cgi-bin/who 2>&1
      - path: /var/www/cgi-bin/device
        mode: "0755"
        content: |
          #!/usr/bin/busybox sh
          echo
          for host in 10.78.0.2 '[fd00:78::2]'; do wget -q -O - "http://$host:8080/cgi-bin/who"; done
manifests:
  - content: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: page }
      spec:
        selector: { matchLabels: { app: page } }
        template:
          metadata: { labels: { app: page } }
          spec:
            containers:
              - name: page
                image: trivet.local/web:1
                ports: [{ containerPort: 8080, hostPort: 8082 }]
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: page }
      spec:
        type: NodePort
        ipFamilyPolicy: RequireDualStack
        clusterIPs: [10.96.0.50, "fd42:7472:6977::50"]
        selector: { app: page }
        ports: [{ port: 8080, nodePort: 30080 }]
