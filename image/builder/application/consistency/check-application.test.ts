import t from 'tap';
import { parseTexts } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { openProject } from '../testing/open-project.ts';
import type { Site } from './application.ts';
import { checkApplication } from './check-application.ts';

t.setTimeout(600_000);
const versions: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  StatefulSet: 'apps/v1',
  Ingress: 'networking.k8s.io/v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
  Gateway: 'gateway.networking.k8s.io/v1',
  Role: 'rbac.authorization.k8s.io/v1',
  Cluster: 'db.example.com/v1',
};
const object = (kind: string, metadata: string, body = ''): string =>
  `---\napiVersion: ${versions[kind] ?? 'v1'}\nkind: ${kind}\nmetadata: { name: ${metadata} }\n${body}\n`;
const web = ({ container = '', pod = '', spec = '', name = 'web' } = {}): string =>
  object(
    'Deployment',
    name,
    `spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: trivet.local/pause, ${container} }]
      ${pod}
  ${spec}`,
  );
const mounting = (source: string, more = {}) =>
  web({
    container: 'volumeMounts: [{ name: v, mountPath: /v }]',
    pod: `volumes: [{ name: v, ${source} }]`,
    ...more,
  });
const withKey = (reference: string) =>
  web({ container: `env: [{ name: A, valueFrom: { secretKeyRef: { ${reference} } } }]` });
const secret = object('Secret', 'db', 'stringData: { password: a }');
const service = (spec: string, name = 'web') => object('Service', name, `spec: { ${spec} }`);
const ingress = (backend: string, more = '') =>
  object('Ingress', 'web', `spec: { defaultBackend: { service: { ${backend} } }, ${more} }`);
const claim = (name: string) =>
  object(
    'PersistentVolumeClaim',
    'data',
    `spec: { storageClassName: ${name}, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`,
  );
const role = (resource: string) =>
  object('Role', 'r', `rules: [{ resources: [${resource}], verbs: [patch] }]`);
const hostPort = { container: 'ports: [{ containerPort: 53, hostPort: 53 }]' };
const withMeter = { container: 'resources: { limits: { devices.trivet/meter: 1 } }' };
const meter = (data: string) =>
  object(
    'ConfigMap',
    'trivet-device-meter, namespace: kube-system, labels: { trivet/device: "true" }',
    `data: { ${data} }`,
  );
const port80 = service('ports: [{ name: http, port: 80 }]');

function check(text: string, site: Partial<Site> = {}): string {
  const lines: string[] = [];
  checkApplication(
    parseTexts([{ name: 'a.yaml', text }]).flat(),
    { isPartial: false, isOff: () => true, expectedNodes: 1, files: [], ...site },
    { warn: (line) => lines.push(`warning ${line}`), fault: (line) => lines.push(`fault ${line}`) },
  );
  return lines.join('\n');
}

t.test('checkApplication names the line and the correction', async (t) => {
  const cases: readonly (readonly [string, RegExp, Partial<Site>?])[] = [
    [
      mounting('configMap: { name: confg }') + object('ConfigMap', 'config'),
      /^warning a.yaml, line 11: Deployment web: .* no ConfigMap confg: did you mean config\?/,
    ],
    [
      mounting('projected: { sources: [{ secret: { name: db } }] }') + object('Secret', 'db, namespace: b'),
      /^warning .* no Secret db: add it/,
    ],
    [web({ container: 'envFrom: [{ secretRef: { name: db } }]' }), /^warning .* no Secret db/],
    [mounting('persistentVolumeClaim: { claimName: d }'), /^warning .* no PersistentVolumeClaim d/],
    [web({ pod: 'serviceAccountName: a' }), /^warning .* no ServiceAccount a/],
    [web({ pod: 'priorityClassName: a' }), /^warning .* no PriorityClass a/],
    [
      withKey('name: db, key: pasword') + secret,
      /^fault .*line 10: .* no key pasword: did you mean password\?/,
    ],
    [withKey('name: db, key: user') + secret + role('secrets'), /^warning .* use one of: password/],
    [mounting('secret: { secretName: db, items: [{ key: b }] }') + secret, /^fault .* no key b/],
    [web() + service('selector: { app: wep }'), /^warning .* selects nothing.* app=wep/],
    [web() + service('selector: { app: web, tier: a }'), /^warning .* selects nothing/],
    [
      web() + service('selector: { app: web }, ports: [{ targetPort: http }]'),
      /^fault .* name http: use the port's number/,
    ],
    [ingress('name: wep, port: { number: 80 }') + port80, /^warning .* no Service wep: did you mean web/],
    [ingress('name: web, port: { number: 81 }') + port80, /^fault .* no port 81: .* 80, http/],
    [ingress('name: web', 'tls: [{ secretName: a }]') + port80, /^warning .* leave out secretName/],
    [
      object('HTTPRoute', 'a', 'spec: { rules: [{ backendRefs: [{ name: web, port: 81 }] }] }') + port80,
      /^fault .* no port 81/,
    ],
    [object('Gateway', 'a', 'spec: { gatewayClassName: trivet }'), /^fault .* addon ingress/],
    [claim('replicated'), /^fault .* addon storage/],
    [claim('replicated'), /^warning .* addon storage/, { isPartial: true }],
    [claim('local-path'), /^warning .* no StorageClass local-path/],
    [mounting('hostPath: { path: /home/pi/data }'), /^fault .* \/home\/pi\/data is absent/],
    [mounting('hostPath: { path: /variable }'), /^warning .* absent/, { hasPackages: true }],
    [mounting('hostPath: { path: /etc/shop, type: DirectoryOrCreate }'), /^warning .* read-only/],
    [mounting('hostPath: { path: /var/run/docker.sock }'), /^warning .* containerd/],
    [web(hostPort), /^fault .* port 53 .* Recreate/],
    [web({ ...hostPort, spec: 'replicas: 3' }), /^warning .* Recreate/, { expectedNodes: 3 }],
    [web(withMeter), /^warning .* "devices" has no meter/],
    [web(withMeter) + meter('serial: a, namespaces: b'), /^fault .* default may not use the device meter/],
    [web(withMeter) + meter('serial: a'), /^fault .* holds the device meter.* Recreate/],
    [meter('usb: stick'), /^fault .* usb: must be VENDOR:PRODUCT/],
    [web({ pod: 'hostNetwork: true' }), /^warning .* host network/],
    [object('Secret', 'a, annotations: { trivet/kepp: data }'), /^fault .* did you mean trivet\/keep\?/],
    [object('Secret', 'a, annotations: { trivet.io/keep: data }'), /^warning .* trivet\/keep\?/],
    [object('Secret', 'a, annotations: { trivet/enforce-size: a }'), /trivet\.local\/enforce-size\?/],
    [object('Secret', 'a, labels: { trivet/unheard-of: a }'), /^warning .* no label/],
  ];
  for (const [text, message, site] of cases) {
    t.match(check(text, site), message);
    t.notMatch(check(text, site), '\n', 'it is the only finding');
  }
});

t.test('checkApplication is silent about objects that work, or that something else provides', async (t) => {
  const ofChart = 'web, labels: { app.kubernetes.io/managed-by: Helm }';
  const cases: readonly (readonly [string, Partial<Site>?])[] = [
    [withKey('name: db, key: password') + secret],
    [withKey('name: db, key: a, optional: true')],
    [withKey('name: db, key: token') + object('Secret', 'db')],
    [withKey('name: db-app, key: a') + object('Cluster', 'db')],
    [withKey('name: db, key: a') + role('secrets')],
    [mounting('secret: { secretName: db }', { name: 'web, annotations: { trivet/external: "a, db" }' })],
    [mounting('secret: { secretName: db }', { spec: 'replicas: 0' })],
    [mounting('secret: { secretName: trivet-tls-web }') + ingress('name: web', 'tls: [{}]') + port80],
    [mounting('configMap: { name: kube-root-ca.crt }')],
    [
      mounting('persistentVolumeClaim: { claimName: d-db-0 }') +
        object('StatefulSet', 'db', 'spec: { volumeClaimTemplates: [{ metadata: { name: d } }] }'),
    ],
    [web({ pod: 'imagePullSecrets: [{ name: a }]' })],
    [web() + service('selector: { app: web, statefulset.kubernetes.io/pod-name: a }')],
    [web() + service('selector: { app: web, role: primary }') + role('pods')],
    [service('selector: { app: metrics }', ofChart)],
    [web() + service('selector: { app: web }, ports: [{ port: 80 }, { targetPort: metrics }]', ofChart)],
    [ingress('name: web, port: { name: http }') + port80],
    [claim('replicated'), { isOff: () => false }],
    [claim('manual') + object('PersistentVolume', 'a', 'spec: { storageClassName: manual }')],
    ...['/', '/var/lib/a/', '/etc/localtime', '/dev/ttyUSB0'].map(
      (path) => [mounting(`hostPath: { path: ${path} }`)] as const,
    ),
    [mounting('hostPath: { path: /shop }'), { files: ['/shop/menu'] }],
    [web(hostPort), { expectedNodes: 3 }],
    [web({ ...withMeter, spec: 'strategy: { type: Recreate }' }) + meter('serial: a')],
    [web(withMeter) + meter('path: /dev/dri, shares: "2"')],
    ...['type: Recreate', 'rollingUpdate: { maxUnavailable: 1 }', 'rollingUpdate: { maxSurge: 0 }'].map(
      (strategy) => [web({ ...hostPort, spec: `strategy: { ${strategy} }` })] as const,
    ),
    [object('Secret', 'a, annotations: { trivet/keep: data, trivet.local/enforce-size: "true" }')],
    [object('Deployment', 'a', 'spec: { template: { spec: { containers: [null, 1], volumes: [null] } } }')],
  ];
  for (const [text, site] of cases) t.equal(check(text, site), '', text.slice(-90).replaceAll('\n', ' '));
});

await t.test('a strict recipe fails, also if the same objects have passed', async (t) => {
  const { write, resolve } = openProject(t);
  write({ 'a.yaml': web(hostPort) + withKey('name: db, key: a').replace('name: web }', 'name: b }') });
  const build = (fields: string) =>
    resolve(
      `manifests: [a.yaml]\nstrict: true\nsecrets: [{ name: db, key: a, generate: password }]\n${fields}`,
      { codeKey: 'same' },
    );
  const single = `cluster: { name: a, secret: ${'a'.repeat(32)}, expect: 1 }`;
  t.strictSame((await build('')).warnings, []);
  await t.rejects(build(single), /a\.yaml, line 10: .*Recreate/);
  write({ 'a.yaml': 'name: shop\nservices: { web: { image: a, restart: no } }' });
  await t.rejects(build(''), /a\.yaml, line 2: this is a Compose file.*"compose"/);
});
