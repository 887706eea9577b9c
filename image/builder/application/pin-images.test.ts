import t from 'tap';
import { stringify } from 'yaml';
import { withChecksums } from '../../../runtime/components/manifests/read/defaults/restart-on-change.ts';
import type { Manifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { openCompose } from './compose/testing/open-compose.ts';
import { type Pins, pinImages } from './pin-images.ts';
import { objectsOf } from './testing/open-project.ts';

const digest = `sha256:${'a'.repeat(64)}`;
const pins: Pins = new Map<string, { tag: string } | { digest: string }>([
  ['trivet.local/till:1', { tag: '1-abc' }],
  ['docker.io/library/redis:latest', { digest }],
]);
const listed = (kind: string, more: object, metadata = {}) => ({
  object: { apiVersion: 'v1', kind, metadata: { name: 'a', ...metadata }, ...more } as Manifest,
  placeOf: () => 'a.yaml',
});

t.test('pinImages replaces the name of an image wherever it is certain', async (t) => {
  const specOf = (till: string, redis: string) => ({
    image: redis,
    host: 'redis',
    selector: { image: 'redis' },
    args: [`--worker=trivet.local/till:${till}`, 'trivet.local/till:10', `redis:latest@${digest}`],
    settings: `image: "trivet.local/till:${till}"\n`,
    worker: { repository: 'trivet.local/till', tag: till },
  });
  const { manifests } = pinImages([listed('Shop', { spec: specOf('1', 'redis') })], pins);
  t.hasStrict(manifests[0]?.object, { spec: specOf('1-abc', `redis@${digest}`) });
  t.strictSame(pinImages(manifests, pins).manifests, manifests, 'a rebuild gives the same objects');
});

t.test('pinImages restarts the users of a ConfigMap that names an image', async (t) => {
  const containers = [{ image: 'operator:1', envFrom: [{ configMapRef: { name: 'a' } }] }];
  const all = withChecksums(
    [
      listed('Deployment', { spec: { template: { spec: { containers } } } }),
      listed('ConfigMap', { data: { WORKER: 'trivet.local/till:1' } }),
    ],
    { warn: t.fail, fault: t.fail },
  );
  t.notSame(pinImages(all, pins).manifests[0]?.object, all[0]?.object);
});

t.test('pinImages leaves and reports the objects that must not change', async (t) => {
  const all = [
    listed(
      'Job',
      { spec: { image: 'trivet.local/till:1' } },
      { annotations: { 'trivet/run-each-version': 'false' } },
    ),
    listed('Secret', { stringData: { a: 'trivet.local/till:1' } }),
    listed('ConfigMap', { immutable: true, data: { a: 'trivet.local/till:1' } }),
    listed('Shop', { spec: { repository: 'redis', tag: 'latest' } }),
  ];
  t.has(pinImages(all, pins), { manifests: all.map(({ object }) => ({ object })), unpinned: { length: 4 } });
});

const cronJob = `{ apiVersion: batch/v1, kind: CronJob, metadata: { name: nightly }, spec: { schedule: "0 3 * * *", jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: a, image: "trivet.local/till:1" }] } } } } } }`;
const compose = 'services: { till: { image: "trivet.local/till:1", restart: always } }';
const fieldsOf = (version: string, manifest = cronJob) =>
  stringify({
    images: [
      { name: 'till', debian: ['busybox'], command: ['/bin/busybox'], environment: { VERSION: version } },
    ],
    manifests: [{ content: manifest }],
  });

t.test('changed code or packages change a Compose service and the CronJob beside it', async (t) => {
  const { render } = openCompose(t);
  const tagsOf = async (version: string, packages = 'a') => {
    const options = { architecture: hostArchitecture, packagesOf: async () => [packages] };
    const resolved = await render(compose, fieldsOf(version), options);
    const tag = resolved.recipe.images[0]?.contentTag;
    t.match(tag, /^1-\w{12}$/);
    t.strictSame(
      JSON.stringify(objectsOf(resolved)).match(/trivet.local\/till:[\w-]+/g),
      Array(2).fill(`trivet.local/till:${tag}`),
    );
    t.equal(resolved.recipe.images[0]?.reference, 'trivet.local/till:1', 'the plain tag stays');
    return tag;
  };
  t.equal(new Set([await tagsOf('1'), await tagsOf('1'), await tagsOf('2'), await tagsOf('2', 'b')]).size, 3);
});

t.test('a build refuses changed content under a name that it cannot pin', async (t) => {
  const { resolve } = openCompose(t);
  const secret =
    '{ apiVersion: v1, kind: Secret, metadata: { name: a }, stringData: { a: "trivet.local/till:1" } }';
  const first = await resolve(fieldsOf('1', secret));
  const previous = { file: 'old.yaml', objects: [], images: first.recipe.images, isNamed: false };
  await t.resolves(resolve(fieldsOf('1', secret), { previous }));
  await t.rejects(
    resolve(fieldsOf('2', secret), { previous }),
    /till:1 has other content than in old.yaml.*new tag/,
  );
});
