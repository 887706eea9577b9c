# A password in the image would be the same at every site, so a Job makes it.
apiVersion: v1
kind: ServiceAccount
metadata: { name: make-password }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: make-password }
rules: [{ apiGroups: [""], resources: [secrets], verbs: [create] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: make-password }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: make-password }
subjects: [{ kind: ServiceAccount, name: make-password, namespace: default }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: make-password }
spec:
  backoffLimit: 100
  template:
    spec:
      restartPolicy: OnFailure
      serviceAccountName: make-password
      containers:
        - name: make-password
          image: trivet.local/shop:1
          command: [python3, /app/make_password.py]
