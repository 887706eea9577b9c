import t from 'tap';
import { recordOf } from '../../../runtime/components/manifests/state/stored-trial.ts';
import { findUnnamedImages, namedImages } from './named-images.ts';
import { openProject } from './testing/open-project.ts';

t.setTimeout(600_000);
const manifest = (kind: string, more: object, apiVersion = 'v1') => ({
  object: { apiVersion, kind, metadata: { name: 'a' }, ...more },
  placeOf: () => 'here',
});
const found = (kind: string, more: object): readonly string[] =>
  namedImages([manifest(kind, more)], ['amd64']).map(({ need, name }) => `${need} ${name}`);
const inContainer = (container: object, more = {}) =>
  found('Pod', { spec: { containers: [container], ...more } });

t.test('finds the images of volumes, custom objects, options, variables and ConfigMaps', async (t) => {
  t.strictSame(inContainer({ image: 'a' }, { volumes: [{ image: { reference: 'b' } }] }), [
    'required a',
    'wanted b',
  ]);
  const spec = {
    imageName: 'a.test/db:17',
    pool: { image: 'b:1' },
    ui: { image: { repository: 'c/d', tag: '2' } },
  };
  t.strictSame(found('Cluster', { spec }), ['wanted a.test/db:17', 'possible b:1', 'possible c/d:2']);
  const env = [
    { name: 'PROXY_IMAGE', value: 'e/f:edge' },
    { name: 'RELATED_IMAGE_DB', value: 'g:3' },
  ];
  t.strictSame(
    inContainer({ args: ['--init-image', 'a:1', '--helper=b/c:v1', '--image=d:2'], env }),
    ['a:1', 'b/c:v1', 'd:2', 'e/f:edge', 'g:3'].map((name) => `possible ${name}`),
  );
  const data = { yaml: '# image: x:1\npod:\n  image: "a:1"', json: '{"sidecarImage":"b/c:2"}' };
  t.strictSame(found('ConfigMap', { data }), ['possible a:1', 'possible b/c:2']);
  t.strictSame(recordOf({ origin: '', objects: [manifest('ConfigMap', { data }).object] }).images, [
    'a:1',
    'b/c:2',
  ]);
});

t.test('takes no address, path, metric or secret for an image', async (t) => {
  const args = [
    'db:5432',
    'shop/db:5432',
    'https://a.test/b:1',
    '/a/b:1.0',
    '10.0.0.0/8',
    '--image=img/a.png',
    'up/node:cpu:rate',
    'a.test/label: 1',
    '--image-dir=a/b',
  ];
  t.strictSame(inContainer({ args }), []);
  t.strictSame(found('Secret', { stringData: { image: 'a.test/b:1' } }), []);
});

t.test('leaves out pods for another system or architecture', async (t) => {
  const affinity = (...terms: readonly (readonly [string, string])[]) => {
    const nodeSelectorTerms = terms.map(([operator, value]) => ({
      matchExpressions: [{ key: 'kubernetes.io/os', operator, values: [value] }],
    }));
    return {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
    };
  };
  const count = (more: object): number => inContainer({ image: 'a', args: ['--image=b:1'] }, more).length;
  for (const more of [
    { os: { name: 'windows' } },
    { nodeSelector: { 'kubernetes.io/os': 'windows' } },
    { nodeSelector: { 'kubernetes.io/arch': 'arm64' } },
    affinity(['NotIn', 'linux']),
  ])
    t.equal(count(more), 0);
  for (const more of [
    { nodeSelector: { 'kubernetes.io/arch': 'amd64', gpu: 'a' } },
    affinity(['NotIn', 'windows']),
    affinity(['In', 'windows'], ['In', 'linux']),
  ])
    t.equal(count(more), 2);
});

t.test('reports a custom object that leaves its image to the operator', async (t) => {
  const schema = { openAPIV3Schema: { properties: { spec: { properties: { imageName: {} } } } } };
  const spec = { group: 'a.test', names: { kind: 'Db' }, versions: [{ name: 'v1', schema }] };
  const definition = manifest('CustomResourceDefinition', { spec }, 'apiextensions.k8s.io/v1');
  const report = (spec: object) => findUnnamedImages([definition, manifest('Db', { spec }, 'a.test/v1')]);
  t.match(report({ imagePullPolicy: 'Always' }), [/Db a names no image.*set spec\.imageName/]);
  t.strictSame(report({ imageName: 'a' }), []);
});

t.test('a lock file of 0.3.0 still builds, and the image that it lacks is reported', async (t) => {
  const { write, resolve } = openProject(t);
  write({
    'm.json': JSON.stringify(manifest('Db', { spec: { imageName: 'a.test/db:1' } }, 'a.test/v1').object),
  });
  const { warnings } = await resolve('manifests: [m.json]\npullImages: true', { lock: {}, offline: true });
  t.match(warnings.join('\n'), /a\.test\/db:1: the lock file does not have it.*each site must pull it/s);
});
