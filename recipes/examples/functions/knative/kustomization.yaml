# Download these three files into this folder.
resources: [standard-install.yaml, serving-core.yaml, net-gateway-api.yaml]
patches:
  - path: settings.yaml
  # Knative rewrites the rules of its webhooks, and the cluster would change them back.
  - target: { kind: ".*WebhookConfiguration", name: "(validation.)?webhook.serving.knative.dev" }
    patch: '{ kind: any, metadata: { name: any, annotations: { trivet/keep: "webhooks.*.rules" } } }'
