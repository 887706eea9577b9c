/** Creating and changing objects from files: apply, edit, replace, and deletion with dependents. */
import type { Transcript } from '../testing/transcript.ts';

const configMap = (name: string, data: string, more = ''): string => `apiVersion: v1
kind: ConfigMap
metadata: { name: ${name}, namespace: "{ns}"${more} }
data: { ${data} }
`;

const service = `apiVersion: v1
kind: Service
metadata: { name: web, namespace: "{ns}" }
spec: { selector: { app: web }, ports: [ { name: http, port: 80 } ] }
`;

const kustomization = `namespace: "{ns}"
namePrefix: pre-
commonAnnotations: { made: here }
resources: [parts.yaml]
configMapGenerator: [ { name: made, literals: [k=v] } ]
`;

const owned = (name: string, blocks: boolean): string => `apiVersion: v1
kind: ConfigMap
metadata:
  name: ${name}
  namespace: "{ns}"
  ownerReferences: [ { apiVersion: v1, kind: ConfigMap, name: owner, uid: "{owner}", blockOwnerDeletion: ${blocks} } ]
`;

export const applying: Transcript = {
  name: 'applying files',
  lines: [
    { command: 'create namespace {ns}' },
    {
      command: 'create -f -',
      input: configMap('late', 'k: v'),
      says: /configmap\/late created/,
    },
    {
      command: 'apply -f -',
      input: configMap('late', 'k: v'),
      says: /configmap\/late configured/,
      warns:
        /resource configmaps\/late is missing the kubectl.kubernetes.io\/last-applied-configuration annotation/,
    },
    { command: 'apply view-last-applied configmap/late -n {ns} -o json', says: /"data": \{\s+"k": "v"\s+\}/ },
    {
      command: 'apply set-last-applied -f -',
      input: configMap('late', 'k: w'),
      says: /configmap\/late configured/,
    },
    { command: 'apply view-last-applied configmap/late -n {ns}', says: /^data:\n\s+k: w$/m },
    { command: 'get configmap late -n {ns} -o jsonpath={.data.k}', says: /^v$/ },
    {
      command: 'apply edit-last-applied configmap/late -n {ns}',
      editor: 'sed -i s/w$/edited/',
      says: /configmap\/late edited/,
    },
    { command: 'apply view-last-applied configmap/late -n {ns}', says: /^data:\n\s+k: edited$/m },
    // Apply removes a field that the file no longer has, but keeps a field that somebody else has set.
    { command: 'patch configmap late -n {ns} --type=merge -p \'{"data":{"theirs":"1"}}\'', says: /patched/ },
    { command: 'apply -f -', input: configMap('late', 'l: x'), says: /configured/ },
    { command: 'get configmap late -n {ns} -o jsonpath={.data}', says: /^\{"l":"x","theirs":"1"\}$/ },
    {
      command:
        'get configmap late -n {ns} --show-managed-fields -o jsonpath={.metadata.managedFields[*].manager}',
      says: [/kubectl-client-side-apply/, /kubectl-patch/],
    },
    {
      command: 'apply --server-side -f - --field-manager=ship',
      input: configMap('made', 'a: "1"'),
      says: /configmap\/made serverside-applied/,
    },
    {
      command: 'apply --server-side -f - --field-manager=crane',
      input: configMap('made', 'a: "2"'),
      code: 1,
      says: [/Apply failed with 1 conflict: conflict with "ship": \.data\.a/, /--force-conflicts/],
    },
    {
      command: 'apply --server-side -f - --field-manager=crane --force-conflicts',
      input: configMap('made', 'a: "2", b: "3"'),
      says: /serverside-applied/,
    },
    { command: 'apply --server-side -f - --field-manager=crane', input: configMap('made', 'b: "3"') },
    // A field is removed when its only manager no longer applies it.
    { command: 'get configmap made -n {ns} -o jsonpath={.data}', says: /^\{"b":"3"\}$/ },
    {
      command: 'diff --server-side -f - --field-manager=crane',
      input: configMap('made', 'b: "4"'),
      code: 1,
      says: /^\+\s+b: "4"$/m,
    },
    { command: 'diff -f -', input: configMap('unmade', 'b: "4"'), code: 1, says: /^\+kind: ConfigMap$/m },
    { command: 'diff -f -', input: configMap('late', 'l: x'), says: /^$/ },
    {
      command: 'apply -k {ns}/kit',
      files: { '{ns}/kit/kustomization.yaml': kustomization, '{ns}/kit/parts.yaml': service },
      says: [/^configmap\/pre-made-\S+ created$/m, /^service\/pre-web created$/m],
    },
    { command: 'get service pre-web -n {ns} -o jsonpath={.metadata.annotations.made}', says: /^here$/ },
    { command: 'diff -k {ns}/kit', says: /^$/ },
    {
      command: 'delete -k {ns}/kit',
      says: [/configmap "pre-made-\S+" deleted/, /service "pre-web" deleted/],
    },
    {
      command:
        'apply -n {ns} -f - --prune -l set=p --prune-allowlist=core/v1/ConfigMap --prune-allowlist=core/v1/Service',
      input: configMap('one', 'a: b', ', labels: { set: p }'),
      says: /configmap\/one created/,
    },
    {
      command: 'apply -n {ns} -f - --prune -l set=p --prune-allowlist=core/v1/ConfigMap',
      input: configMap('two', 'a: b', ', labels: { set: p }'),
      says: [/configmap\/two created/, /configmap\/one pruned/],
    },
    {
      command: 'apply -f -',
      input: `${configMap('x', 'a: b')}---\n{"kind": "ConfigMap"`,
      code: 1,
      says: /error (parsing|converting)/,
    },
    {
      command: 'apply -f -',
      input: 'apiVersion: v9\nkind: Nothing\nmetadata: { name: a }\n',
      code: 1,
      says: /no matches for kind "Nothing" in version "v9"/,
    },
    { command: 'delete namespace {ns} --wait=false' },
  ],
};

export const editing: Transcript = {
  name: 'editing, replacing, deleting',
  lines: [
    { command: 'create namespace {ns}' },
    { command: 'apply -f -', input: service, says: /service\/web created/ },
    {
      command: 'edit service web -n {ns}',
      editor: 'sed -i s/app:.web/app:web/',
      code: 1,
      // The edit turns `selector` into a string, so the Service is invalid.
      says: [/services "web" is invalid/, /Edit cancelled, no valid changes were saved/],
    },
    { command: 'edit service web -n {ns}', editor: 'sed -i s/TCP/UDP/', says: /^service\/web edited$/m },
    { command: 'get service web -n {ns} -o jsonpath={.spec.ports[0].protocol}', says: /^UDP$/ },
    {
      command: 'edit service web -n {ns}',
      editor: 'sed -i s/UDP/PIGEON/',
      code: 1,
      says: [/services "web" is invalid/, /Edit cancelled, no valid changes were saved/],
    },
    { command: 'get service web -n {ns} -o jsonpath={.spec.ports[0].protocol}', says: /^UDP$/ },
    {
      command: 'edit service web -n {ns}',
      editor: 'true',
      says: /^$/,
      warns: /Edit cancelled, no changes made/,
    },
    { command: 'create deployment d -n {ns} --image=nginx' },
    {
      command:
        'patch deployment d -n {ns} --subresource=status --type=merge -p \'{"status":{"conditions":[{"type":"Own","status":"False","reason":"Waiting"}]}}\'',
      says: /patched/,
    },
    {
      command: 'edit deployment d -n {ns} --subresource=status',
      editor: 'sed -i s/Waiting/Sleeping/',
      says: /deployment.apps\/d edited/,
    },
    {
      command:
        'get deployment d -n {ns} --subresource=status -o jsonpath={.status.conditions[?(@.type=="Own")].reason}',
      says: /^Sleeping$/,
    },
    // The status subresource ignores changes of other fields.
    {
      command: 'edit deployment d -n {ns} --subresource=status',
      editor: 'sed -i s/nginx/httpd/',
      says: /d (edited|skipped)/,
    },
    {
      command: 'get deployment d -n {ns} -o jsonpath={.spec.template.spec.containers[0].image}',
      says: /^nginx$/,
    },
    {
      command: 'wait deployment/d -n {ns} --for=condition=Available=False --timeout=20s',
      says: /condition met/,
    },
    {
      command: 'create deployment second -n {ns} --image=nginx --dry-run=client -o yaml',
      says: /^status: \{\}$/m,
    },
    {
      command: 'create deployment second -n {ns} --image=nginx --dry-run=server -o yaml',
      says: /^ {2}uid: /m,
      omits: /resourceVersion/,
    },
    { command: 'get deployment second -n {ns}', code: 1, says: /NotFound/ },
    { command: 'create configmap early -n {ns} --from-literal=k=v' },
    { command: 'replace -f -', input: configMap('early', 'k: w'), says: /configmap\/early replaced/ },
    {
      command: 'replace -f -',
      input: configMap('nowhere', 'k: w'),
      code: 1,
      says: /configmaps "nowhere" not found/,
    },
    { command: 'get configmap early -n {ns} -o jsonpath={.metadata.uid}', saveAs: 'before' },
    {
      command: 'replace --force -f -',
      input: configMap('early', 'k: x'),
      says: [/configmap "early" deleted/, /configmap\/early replaced/],
    },
    { command: "get configmap early -n {ns} -o jsonpath='{.data.k}'", says: /^x$/ },
    {
      command: 'get configmap early -n {ns} -o jsonpath={.metadata.uid}',
      says: /^[0-9a-f-]{36}$/,
      saveAs: 'after',
    },
    {
      command: 'replace -f -',
      input: configMap('early', 'k: y', ', resourceVersion: "1"'),
      code: 1,
      says: /the object has been modified; please apply your changes to the latest version/,
    },
    { command: 'annotate configmaps --all -n {ns} --overwrite note=all', says: /configmap\/early annotated/ },
    { command: 'label configmap early -n {ns} tier=front', says: /labeled/ },
    {
      command: 'label configmap early -n {ns} tier=back',
      code: 1,
      says: /'tier' already has a value \(front\)/,
    },
    { command: 'label configmap early -n {ns} tier=back --overwrite', says: /labeled/ },
    { command: 'label configmap early -n {ns} --list', says: /tier=back/ },
    {
      command: 'annotate configmap early -n {ns} note=other --overwrite --resource-version=1',
      code: 1,
      says: /the object has been modified/,
    },
    { command: 'create configmap owner -n {ns}' },
    { command: 'get configmap owner -n {ns} -o jsonpath={.metadata.uid}', saveAs: 'owner' },
    {
      command: 'apply -f -',
      input: `${owned('kept', false)}---\n${owned('also', false)}`,
      says: /kept created/,
    },
    { command: 'delete configmap owner -n {ns} --cascade=orphan', says: /"owner" deleted/ },
    { command: 'get configmap kept -n {ns} -o jsonpath={.metadata.ownerReferences}', says: /^$/, soon: true },
    { command: 'create configmap owner -n {ns}' },
    { command: 'get configmap owner -n {ns} -o jsonpath={.metadata.uid}', saveAs: 'owner' },
    { command: 'apply -f -', input: owned('follows', true), says: /follows created/ },
    // With foreground deletion the dependents are deleted first, and kubectl waits.
    { command: 'delete configmap owner -n {ns} --cascade=foreground --timeout=60s', says: /"owner" deleted/ },
    { command: 'get configmap follows -n {ns}', code: 1, says: /NotFound/ },
    { command: 'create configmap owner -n {ns}' },
    { command: 'get configmap owner -n {ns} -o jsonpath={.metadata.uid}', saveAs: 'owner' },
    { command: 'apply -f -', input: owned('later', true), says: /later created/ },
    { command: 'delete configmap owner -n {ns} --cascade=background', says: /"owner" deleted/ },
    { command: 'get configmap later -n {ns}', code: 1, says: /NotFound/, soon: true },
    { command: 'create configmap held -n {ns}' },
    {
      command:
        'patch configmap held -n {ns} --type=merge -p \'{"metadata":{"finalizers":["example.com/held"]}}\'',
      says: /patched/,
    },
    {
      command: 'delete configmap held -n {ns} --timeout=1s',
      code: 1,
      says: /timed out waiting for the condition on configmaps\/held/,
    },
    { command: 'get configmap held -n {ns} -o jsonpath={.metadata.deletionTimestamp}', says: /^20\d\d-/ },
    {
      command:
        'patch configmap held -n {ns} --type=merge -p \'{"metadata":{"finalizers":["example.com/held","example.com/more"]}}\'',
      code: 1,
      says: /no new finalizers can be added if the object is being deleted/,
    },
    {
      command:
        'patch configmap held -n {ns} --type=json -p \'[{"op":"remove","path":"/metadata/finalizers"}]\'',
      says: /patched/,
    },
    { command: 'get configmap held -n {ns}', code: 1, says: /NotFound/ },
    { command: 'delete configmaps -l tier=back -n {ns}', says: /^configmap "early" deleted\n$/ },
    {
      command: 'delete deployments --all -n {ns} --dry-run=server',
      says: /deployment.apps "d" deleted \(server dry run\)/,
    },
    { command: 'delete deployments --all -n {ns} --now', says: /deployment.apps "d" deleted/ },
    { command: 'delete deployments --all -n {ns}', says: /^No resources found\n$/ },
    { command: 'delete configmap never -n {ns} --ignore-not-found', says: /^$/ },
    { command: 'delete namespace {ns} --wait=false' },
  ],
};
