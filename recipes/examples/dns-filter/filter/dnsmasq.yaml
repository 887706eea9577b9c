apiVersion: apps/v1
kind: DaemonSet
metadata: { name: dnsmasq }
spec:
  selector:
    matchLabels: { app: dnsmasq }
  template:
    metadata:
      labels: { app: dnsmasq }
    spec:
      dnsPolicy: Default # the machine's name servers, not the cluster's
      containers:
        - name: dnsmasq
          image: trivet.local/dnsmasq:1
          ports:
            - { containerPort: 5300, hostPort: 53, protocol: UDP }
            - { containerPort: 5300, hostPort: 53, protocol: TCP }
          readinessProbe:
            tcpSocket: { port: 5300 }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes:
        - { name: config, configMap: { name: dnsmasq } }
