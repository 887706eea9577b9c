# Two copies of the demo's page keep running while a machine is drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: page }
spec:
  minAvailable: 2
  selector: { matchLabels: { app: page } }
