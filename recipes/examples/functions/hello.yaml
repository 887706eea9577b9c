apiVersion: serving.knative.dev/v1
kind: Service
metadata: { name: hello, namespace: default }
spec:
  template:
    spec:
      containers: [{ image: "trivet.local/hello:1" }]
