# The workloads of kubernetes-upgrade.long.test.ts.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: receipts.example.net }
spec:
  group: example.net
  scope: Namespaced
  names: { kind: Receipt, plural: receipts }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: till }
spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec:
      containers:
        - name: till
          image: trivet.local/busybox:1
          command: [sh, -c, "printf x >>/data/starts; sleep 9999"]
          resources: { requests: { cpu: 10m }, limits: { memory: 32Mi } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      hostUsers: false
      containers:
        - name: shop
          image: trivet.local/busybox:1
          command: [sh, -c, sleep 9999]
          # Without a limit, the update from 0.5.0 is refused for a workload that has run since 0.2.0.
          resources: { limits: { memory: 32Mi } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: scanner }
spec:
  selector: { matchLabels: { app: scanner } }
  template:
    metadata: { labels: { app: scanner } }
    spec:
      containers:
        - name: scanner
          image: trivet.local/busybox:1
          command: [sh, -c, sleep 9999]
          resources: { limits: { memory: 32Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ port: 80 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: sloppy }
spec:
  podSelector: { matchLabels: { app: none } }
  ingress: [{ from: [{ ipBlock: { cidr: 192.0.2.7/24 } }] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: terminal }
rules: [{ apiGroups: [""], resources: [pods/exec], verbs: [get] }]
