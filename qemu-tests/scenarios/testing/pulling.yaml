# The image for without-quorum.long.test.ts. The lab's router passes this registry's address on to the test.
extends: ../../../recipes/cloud-x86_64.yaml
name: pulling
# Fewer heartbeats than usual, as in the demo, because each message takes an emulated machine about 10 ms.
agent:
  datastore: { heartbeatMilliseconds: 400, electionMilliseconds: 2000 }
registries: [{ host: 10.77.0.2, plainHttp: true }]
