# cloud-x86_64 for machines that QEMU emulates.
extends: ../../recipes/cloud-x86_64.yaml
name: demo
# Such a machine needs half a minute to start a container. So the pods of a lost machine are replaced at once, not after the
# usual 30 seconds.
cluster: { evictAfterSeconds: 0 }
# Each message between members takes about 10 ms. So the leader sends fewer heartbeats than usual.
agent:
  datastore: { heartbeatMilliseconds: 400, electionMilliseconds: 2000 }
# The demo shows no console, so it does not start a second Node.js on each machine for the status there.
files:
  - path: /usr/lib/systemd/system/trivet-console.service.d/demo.conf
    content: |
      [Unit]
      ConditionKernelCommandLine=!trivet.demo
