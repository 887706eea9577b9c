# The image for self-update.long.test.ts. The lab's router forwards requests to the update source on the host.
extends: ../../demo/demo.yaml
name: updating
update: { source: "http://10.77.0.2/" }
agent:
  updates: { settleMinutes: 1, drainMinutes: 5 }
