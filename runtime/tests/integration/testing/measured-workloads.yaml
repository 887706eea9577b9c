# The workloads of metrics.long.test.ts, which replaces the words in capitals.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: scraper }
rules: [{ apiGroups: [""], resources: [nodes/metrics, nodes/stats], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: scraper }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: scraper }
subjects: [{ kind: ServiceAccount, namespace: default, name: default }]
---
# Holds 20 MiB, and always reaches its processor limit.
apiVersion: v1
kind: Pod
metadata: { name: steady }
spec:
  nodeSelector: { kubernetes.io/hostname: NODE }
  containers:
    - name: main
      image: IMAGE
      command:
        - sh
        - -c
        - echo started | tee /data/file; dd if=/dev/zero of=/dev/shm/a bs=1M count=20 2>/dev/null; httpd; while :; do :; done
      resources: { limits: { cpu: 100m, memory: 80M } }
      readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 }
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes:
    - name: data
      ephemeral:
        volumeClaimTemplate:
          { spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } } }
---
# Works while the node's file /var/tmp/load has content.
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeSelector: { kubernetes.io/hostname: NODE }
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: IMAGE
          command: [sh, -c, "while :; do [ -s /flags/load ] || sleep 1; done"]
          resources: { limits: { cpu: 100m } }
          volumeMounts: [{ name: flags, mountPath: /flags }]
      volumes: [{ name: flags, hostPath: { path: /var/tmp } }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  maxReplicas: 3
  metrics:
    [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 25 } } }]
  behavior: { scaleDown: { stabilizationWindowSeconds: 10 } }
