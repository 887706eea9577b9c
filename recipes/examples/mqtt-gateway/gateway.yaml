apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: messages }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 500Mi }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
  annotations: { trivet/external: mqtt } # each site creates this Secret
spec:
  strategy: { type: Recreate } # two pods cannot share the ports of a machine
  selector:
    matchLabels: { app: gateway }
  template:
    metadata:
      labels: { app: gateway }
    spec:
      containers:
        - name: mosquitto
          image: trivet.local/mosquitto:1
          env: [{ name: PASSWORD, valueFrom: { secretKeyRef: { name: mqtt, key: PASSWORD } } }]
          ports: [{ containerPort: 1883, hostPort: 1883 }]
          volumeMounts: [{ name: messages, mountPath: /data }]
        - name: node-red
          image: trivet.local/node-red:1
          ports: [{ containerPort: 1880, hostPort: 80 }]
          readinessProbe:
            httpGet: { port: 1880, path: /readings }
      volumes:
        - { name: messages, persistentVolumeClaim: { claimName: messages } }
