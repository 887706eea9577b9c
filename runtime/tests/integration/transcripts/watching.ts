/**
 * Transcripts of kubectl: commands that keep running (watches, waiting, the proxy), and commands about the
 * server and about the configuration of kubectl.
 */
import type { Transcript } from '../testing/transcript.ts';

const note = (data: string): string => `apiVersion: v1
kind: ConfigMap
metadata: { name: note, namespace: "{ns}" }
data: { k: "${data}" }
`;

const anchor = `apiVersion: v1
kind: ConfigMap
metadata: { name: anchor, namespace: "{ns}", labels: { seen: "yes" } }
`;

export const watching: Transcript = {
  name: 'watching and waiting',
  lines: [
    { command: 'create namespace {ns}' },
    { command: 'apply -f -', input: anchor, says: /created/ },
    {
      command: 'get configmaps -n {ns} --watch --output-watch-events -l seen',
      begins: /^EVENT\s+NAME\s+DATA\s+AGE\nADDED\s+anchor\s+0\s+\S+\n/,
      meanwhile: [
        { command: 'apply -f -', input: note('1') },
        { command: 'label configmap note -n {ns} --overwrite seen=yes', says: /labeled/ },
        { command: 'patch configmap note -n {ns} -p \'{"data":{"l":"2"}}\'', says: /patched/ },
        { command: 'label configmap note -n {ns} seen-', says: /unlabeled/ },
        { command: 'delete configmap note -n {ns}', says: /deleted/ },
      ],
      // A watch with a selector reports an object as deleted when it no longer matches.
      says: /\nADDED\s+note\s+1\s+\S+\nMODIFIED\s+note\s+2\s+\S+\nDELETED\s+note\s+2\s+\S+\n$/,
    },
    { command: 'apply -f -', input: note('1'), says: /created/ },
    {
      command: 'get configmap note -n {ns} -w -o jsonpath={.data.k}{"\\n"}',
      begins: /^1\n/,
      meanwhile: [{ command: 'apply -f -', input: note('2') }],
      says: /^1\n2\n$/,
    },
    {
      command: 'get configmap note -n {ns} --watch-only -o jsonpath={.data.k}{"\\n"} --request-timeout=1s',
      says: /^$/,
    },
    {
      command: 'wait configmap/note -n {ns} --for=delete --timeout=60s',
      meanwhile: [{ command: 'delete configmap note -n {ns} --ignore-not-found' }],
      says: /^(configmap\/note condition met\n)?$/,
    },
    { command: 'get configmap note -n {ns}', code: 1, says: /NotFound/ },
    {
      command: 'wait configmap/late -n {ns} --for=create --timeout=60s',
      meanwhile: [{ command: 'create configmap late -n {ns}' }],
      says: /^configmap\/late condition met$/m,
    },
    {
      command: 'wait configmap/late -n {ns} --for=jsonpath={.data.k}=v --timeout=60s',
      meanwhile: [{ command: 'patch configmap late -n {ns} -p \'{"data":{"k":"v"}}\'' }],
      says: /^configmap\/late condition met$/m,
    },
    {
      command: 'wait configmap/late -n {ns} --for=delete --timeout=1s',
      code: 1,
      says: /timed out waiting for the condition on configmaps\/late/,
    },
    {
      command: 'proxy --port=0',
      begins: /Starting to serve on \S+\n/,
      saveAs: 'proxy',
      savePattern: /serve on (\S+)/,
      meanwhile: [
        {
          command: 'get --raw /api/v1/namespaces/{ns}/configmaps/late --server=http://{proxy}',
          says: /"name":"late","namespace":"/,
          soon: true,
        },
        {
          command: 'get --raw /api/v1/namespaces/{ns}/pods/p/exec --server=http://{proxy}',
          code: 1,
          says: /Forbidden/,
        },
      ],
      says: /Starting to serve on 127\.0\.0\.1:\d+/,
    },
    { command: 'delete namespace {ns}', says: /namespace "\S+" deleted/ },
    { command: 'get namespace {ns}', code: 1, says: /namespaces "\S+" not found/ },
  ],
};

export const server: Transcript = {
  name: 'information about the server',
  lines: [
    { command: 'version', says: [/^Client Version: v1\.32\.3$/m, /^Server Version: v1\.36\.4\+trivet\./m] },
    {
      command: 'api-resources',
      says: [
        /^NAME\s+SHORTNAMES\s+APIVERSION\s+NAMESPACED\s+KIND$/m,
        /^deployments\s+deploy\s+apps\/v1\s+true\s+Deployment$/m,
        /^nodes\s+no\s+v1\s+false\s+Node$/m,
        /^customresourcedefinitions\s+crd,crds\s+apiextensions.k8s.io\/v1\s+false/m,
        /^horizontalpodautoscalers\s+hpa\s+autoscaling\/v2\s+true/m,
      ],
    },
    {
      command: 'api-resources --api-group=apps -o name',
      says: /^controllerrevisions.apps\ndaemonsets.apps\ndeployments.apps\nreplicasets.apps\nstatefulsets.apps\n$/,
    },
    {
      command: 'api-resources --categories=all -o name',
      says: [/^pods$/m, /^services$/m],
      omits: /configmaps/,
    },
    {
      command: 'api-versions',
      says: /^admissionregistration.k8s.io\/v1\napiextensions.k8s.io\/v1\napiregistration.k8s.io\/v1\napps\/v1\n/,
    },
    { command: 'get --raw /version', says: /"gitVersion":\s*"v1\.36\.4\+trivet/ },
    { command: 'get --raw /livez?verbose', says: [/\[\+\]ping ok/, /livez check passed/] },
    { command: 'get --raw /healthz', says: /^ok$/ },
    { command: 'get --raw /livez/ping', says: /^ok$/ },
    {
      command: 'get --raw /livez/poststarthook/none',
      code: 1,
      says: /could not find the requested resource/,
    },
    { command: 'get --raw /', says: [/"\/apis\/apps\/v1",/, /"\/livez\/ping",/, /"\/openid\/v1\/jwks",/] },
    { command: 'get --raw /metrics', says: /^apiserver_request_total\{/m },
    {
      command: 'get --raw /version?timeout=soon',
      code: 1,
      says: /invalid timeout specified in the request URL/,
    },
    { command: 'get --raw /readyz', says: /^ok$/, soon: true },
    {
      command: 'get --raw /apis/apps',
      says: /"preferredVersion":\{"groupVersion":"apps\/v1","version":"v1"\}/,
    },
    { command: 'get --raw /nowhere', code: 1, says: /the server could not find the requested resource/ },
    { command: 'get --raw /.well-known/openid-configuration', says: /"jwks_uri"/ },
    { command: 'get --raw /openid/v1/jwks', says: /"kty":\s*"RSA"/ },
    { command: 'cluster-info', says: /Kubernetes control plane.*is running at.*https:\/\/127\.0\.0\.1:\d+/ },
    {
      command: 'cluster-info dump --namespaces=default',
      says: [/"kind": "NodeList"/, /"kind": "EventList"/, /"kind": "PodList"/],
    },
    { command: 'config view', says: [/certificate-authority-data: DATA\+OMITTED/, /current-context: test/] },
    { command: 'config get-contexts -o name', says: /^test$/m },
    { command: 'config current-context', says: /^test\n$/ },
    { command: 'top nodes', says: /\d+m\s+\d+%\s+\d+Mi/ },
    { command: 'top pods', warns: /^No resources found/m },
    { command: 'explain pod.spec.containers.image', says: [/FIELD: image <string>/, /Container image name/] },
    { command: 'explain pod.spec.nothing', code: 1, says: /field "nothing" does not exist/ },
    {
      command: 'explain crd.spec',
      says: [/GROUP:\s+apiextensions.k8s.io/, /versions\s+<\[\]CustomResourceDefinitionVersion> -required-/],
    },
    {
      command: 'explain hpa --api-version=autoscaling/v1 --recursive',
      says: /targetCPUUtilizationPercentage\s+<integer>/,
    },
    { command: 'explain job -o plaintext-openapiv2', says: /KIND:\s+Job/ },
  ],
};
