/** A small chart with a password, hooks, and objects that differ between installation and upgrade. */

export const definition = `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: books.ledger.test }
spec:
  group: ledger.test
  scope: Namespaced
  names: { kind: Book, plural: books }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
`;

const objects = `{{- $old := lookup "v1" "Secret" .Release.Namespace "ledger" }}
apiVersion: v1
kind: Secret
metadata: { name: ledger }
data:
  password: {{ if $old }}{{ $old.data.password }}{{ else }}{{ randAlphaNum 20 | b64enc }}{{ end }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data:
  only-in-{{ .Chart.Version }}: a
  state: {{ ternary "new" "existing" .Release.IsInstall }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: "deleted-after-{{ .Chart.Version }}" }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kept-after-{{ .Chart.Version }}
  annotations: { helm.sh/resource-policy: keep }
`;

const jobs = `{{- define "job" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ first . }}
  {{- with rest . }}
  annotations:
    helm.sh/hook: {{ index . 0 }}
    helm.sh/hook-weight: "{{ index . 1 }}"
    helm.sh/hook-delete-policy: {{ index . 2 }}
  {{- end }}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: a, image: "trivet.local/pause:1" }]
{{- end }}
{{ include "job" (list (ternary "seed" "migrate" .Release.IsInstall)) }}
{{ include "job" (list "a-second" "pre-install,pre-upgrade" 10 "before-hook-creation") }}
{{ include "job" (list "b-first" "pre-install,pre-upgrade" 9 "hook-succeeded") }}
{{ include "job" (list "welcome" "post-install" 0 "before-hook-creation") }}
{{- if .Release.IsUpgrade }}
{{ include "job" (list "verify" "post-upgrade" 0 "hook-succeeded") }}
{{- end }}
`;

/** Returns the chart's files in a folder with the name of the version. */
export function ledgerChart(version: number): Readonly<Record<string, string>> {
  return {
    [`${version}/Chart.yaml`]: `apiVersion: v2\nname: ledger\nversion: ${version}.0.0\n`,
    [`${version}/crds/books.yaml`]: definition,
    [`${version}/templates/objects.yaml`]: objects,
    [`${version}/templates/jobs.yaml`]: jobs,
  };
}
