# The image for one-machine/self-update and wrong-network. The lab's router forwards requests to the update source
# on the host.
extends: alone.yaml
name: updating-alone
update: { source: "http://10.77.0.2/", healthSeconds: 60 }
agent:
  updates: { automatic: false, settleMinutes: 0, drainMinutes: 1 }
