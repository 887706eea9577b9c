resources: [dnsmasq.yaml]
# The ConfigMap's name gets a hash of the files, so a changed list restarts dnsmasq.
configMapGenerator:
  - name: dnsmasq
    files: [dnsmasq.conf, blocked.conf]
