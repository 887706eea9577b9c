import t from 'tap';
import { objectsOf, openProject } from './testing/open-project.ts';

t.setTimeout(600_000);
const { write, resolve } = openProject(t);
const head = (kind: string, apiVersion = 'v1', name = 'a'): string =>
  `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { name: ${name} }\n`;
const map = head('ConfigMap');
const thing = head('Thing', 'example.com/v1');
const definition = `---\n${head('CustomResourceDefinition', 'apiextensions.k8s.io/v1', 'things.example.com')}spec:
  group: example.com
  scope: Namespaced
  names: { kind: Thing, plural: things }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            count: { type: integer, x-kubernetes-validations: [{ rule: self < 5, message: too many }] }
`;
let folders = 0;
async function read(text: string, isStrict: boolean, name = 'a.yaml') {
  folders += 1;
  write({ [`m${folders}/${name}`]: text });
  const resolved = await resolve(`manifests: [m${folders}]\nstrict: ${isStrict}`);
  return { items: objectsOf(resolved), said: resolved.warnings.join('\n') };
}

await t.test('what the API would refuse is a warning, and an error in strict mode', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [
      `${map}---\n${head('Deployment', 'apps/v1')}spec:\n  replcas: 2\n`,
      /a\.yaml, line 9: Deployment a: spec\.replcas: there is no such field/,
    ],
    [`${head('Deployment', 'apps/v1')}spec:\n  replicas: two\n`, /line 5: .* spec\.replicas: must be/],
    [head('Deploymnt', 'apps/v1'), /line 2: .* the API has no Deploymnt/],
    [head('Ingress', 'extensions/v1beta1'), /use Ingress in networking\.k8s\.io\/v1/],
    [head('ConfigMap', 'v1', 'Not_Valid'), /line 3: .* metadata\.name: Invalid value/],
    [`${head('Secret')}data: { a: "SECRET!" }`, /^(?!.*SECRET).*data/s],
    [`${thing}count: 7\n${definition}`, /line 4: Thing a: count: .*too many/],
    [`${thing}cuont: 1\n${definition}`, /cuont: there is no such field/],
    [head('Thing', 'example.com/v2') + definition, /use Thing in example\.com\/v1/],
    [
      `${head('Pod')}spec:\n  containers: [{ name: a, image: a, env: [{ name: A }, { name: A }] }]`,
      /line 5: .*env: duplicate entries .*keep only one/,
    ],
    ['# nothing\n', /a\.yaml has no objects/],
    [head('Kustomization', 'kustomize.config.k8s.io/v1beta1'), /not rendered.*"kustomize"/],
  ];
  for (const [text, message] of cases) {
    t.match((await read(text, false)).said, message);
    await t.rejects(read(text, true), { code: 'recipe', message });
  }
  await t.rejects(read('resources: []', false, 'kustomization.yaml'), /not rendered.*"kustomize"/);
  await t.rejects(read('name: a', false, 'Chart.yaml'), /not rendered.*"charts"/);
});

await t.test('strict mode accepts what kubectl reads', async (t) => {
  const json = (name: string) =>
    JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: '"}' } });
  const cases: readonly (readonly [string, readonly object[], RegExp?])[] = [
    [`${thing}count: 1\n${definition}`, [{}, { count: 1 }]],
    [`${head('Service')}spec: { clusterIP: 172.20.0.9, ports: [{ port: 80 }] }`, [{}]],
    [
      `${head('Pod')}spec:\n  containers: [{ name: a, image: a, args: ["--helper=a.test/b:1", "http://a.test/c:1"] }]`,
      [{}],
      /seem to name these images.*\n {2}a\.test\/b:1 \(\S+a\.yaml, line 5\)$/,
    ],
    [head('Namespace', 'v1', 'a, namespace: b'), [{}]],
    ['apiVersion: v1\nkind: SecretList\nitems: [{ metadata: { name: a } }]', [{ kind: 'Secret' }]],
    [`${map}---\nnull\n---\napiVersion: v1\nkind: List\nitems:\n---\n${map}`, [{}]],
    [`${json('a')}\n${json('b')}${json('c')}`, [{}, {}, {}]],
    [`${map}data: { a: b, a: c }`, [{ data: { a: 'c' } }], /line 4: the key "a" is repeated/],
    [`${map}data: { a: “b” }`, [{ data: { a: '“b”' } }], /word processor/],
    [`${thing}batch: 2024_01\ncommit: 0b11`, [{ batch: '2024_01', commit: '0b11' }], /put it in quotes/],
    [`${map}data: { a: 1_0 }`, [{ data: { a: '1_0' } }], /put it in quotes/],
    [`${map}data:\n  a: !!binary aGk=\n  b: |+\n    c\n\n---\n`, [{ data: { a: 'hi', b: 'c\n\n' } }]],
    [
      `${thing}s:\n  a: [b,\n  { c: 1_000 },\n]\n  d: "e\nf"\n`,
      [{ s: { a: ['b', { c: 1000 }], d: 'e f' } }],
      /no CustomResourceDefinition/,
    ],
  ];
  for (const [text, objects, warning = /^$/] of cases) {
    const { items, said } = await read(text, true);
    t.equal(items.length, objects.length);
    t.hasStrict(items, objects);
    t.match(said, warning);
  }
});

await t.test('warns of objects on which nothing in the recipe acts', async (t) => {
  t.match(
    (await read(`${head('CSIDriver', 'storage.k8s.io/v1')}spec: { seLinuxMount: true }`, true)).said,
    /line 1: CSIDriver a: seLinuxMount has no effect/,
  );
  write({
    'exposed.yaml': `${head('Service')}spec: { type: LoadBalancer, ports: [{ port: 80 }] }\n---
${head('Ingress', 'networking.k8s.io/v1')}spec: { ingressClassName: trivet, rules: [{ host: a.test }] }`,
  });
  t.match((await resolve('manifests: [exposed.yaml]')).warnings, [/stays pending/, /no IngressClass/]);
  t.strictSame((await resolve('manifests: [exposed.yaml]\naddons: [ingress, load-balancer]')).warnings, []);
});
