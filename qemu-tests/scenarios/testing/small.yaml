# The image for update.test.ts. An update is installed only while the machine is otherwise idle, and an emulated machine
# with the usual settings hardly ever is.
extends: ../../../recipes/cloud-x86_64.yaml
name: small
version: "1"
node: { containers: off }
agent:
  datastore: { heartbeatMilliseconds: 1000, electionMilliseconds: 5000 }
