apiVersion: apps/v1
kind: Deployment
metadata: { name: browser }
spec:
  strategy: { type: Recreate } # only one pod can have the screen
  selector:
    matchLabels: { app: browser }
  template:
    metadata:
      labels: { app: browser }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: browser
          image: trivet.local/browser:1
          env:
            # Use the long name, because Chromium insists on HTTPS for short ones such as "page" and "app".
            - { name: URL, value: "http://page.default.svc/" }
          resources:
            requests: { memory: 300Mi }
            limits: { memory: 1Gi, devices.trivet/screen: 1 }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts: [{ name: frames, mountPath: /dev/shm }]
      volumes:
        - { name: frames, emptyDir: { medium: Memory } } # the default of 64 MiB is too small for large screens
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: page }
spec:
  selector:
    matchLabels: { app: page }
  template:
    metadata:
      labels: { app: page }
    spec:
      containers:
        - name: page
          image: trivet.local/page:1
          readinessProbe:
            tcpSocket: { port: 8080 }
---
apiVersion: v1
kind: Service
metadata: { name: page }
spec:
  selector: { app: page }
  ports: [{ port: 80, targetPort: 8080 }]
