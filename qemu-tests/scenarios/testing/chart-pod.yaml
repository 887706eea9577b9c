# A pod that uses its machine as service meshes, VPNs, log collectors and backup tools do. containers.long.test.ts reads its logs.
apiVersion: v1
kind: Pod
metadata: { name: chart }
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  initContainers:
    - name: redirect
      image: trivet.local/mesh:1
      securityContext: { privileged: true }
      args:
        - -ec
        - |
          rule='-t nat -A OUTPUT -p tcp -m owner ! --uid-owner 1337 -m comment --comment mesh -j REDIRECT --to-ports 80'
          /usr/sbin/iptables-nft $rule -m multiport --dports 81
          XTABLES_LOCKFILE=/lock /usr/sbin/iptables-legacy $rule -m multiport --dports 82
          exec 3<>/dev/net/tun && echo tun
          ip link add bridge0 type bridge && echo bridge
          chroot /host /usr/bin/ip link add vxlan0 type vxlan id 1 dstport 4789 && echo vxlan
          ip link add link eth0 name macvlan0 type macvlan && echo macvlan
          touch /host/opt/cni/bin/new /host/mnt/new /host/srv/new /host/etc/cni/net.d/new && echo writable
          chroot /host /usr/bin/busybox sh -c 'test -f /var/log/containers/web_default_web-*.log' && echo logs
          grep -q default /host/var/lib/kubelet/pods/*/volumes/kubernetes.io~projected/*/namespace && echo volumes
      command: [/usr/bin/busybox, sh]
      volumeMounts: [{ name: host, mountPath: /host }]
    - name: proxy
      image: trivet.local/web:1
      restartPolicy: Always
      command: [/usr/bin/busybox, httpd, -f, -p, "80", -h, /var/www]
      securityContext: { runAsUser: 1337 }
      startupProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 100 }
  containers:
    - name: main
      image: trivet.local/web:1
      securityContext: { runAsUser: 1000 }
      command:
        - /usr/bin/busybox
        - sh
        - -c
        - |
          for port in 81 82; do wget -q -T 20 -O - http://192.0.2.1:$port/; done
          umask 077; touch /part/file && stat -c '%a %u' /part/file
          head -c 4 /etc/localtime; echo
          ulimit -n
          cat /proc/sys/vm/swappiness
      volumeMounts:
        - { name: zone, mountPath: /etc/localtime, readOnly: true }
        - { name: memory, mountPath: /part, subPath: part }
  volumes:
    - { name: host, hostPath: { path: / } }
    - { name: zone, hostPath: { path: /etc/localtime } }
    - { name: memory, emptyDir: { medium: Memory } }
