/** Claims, shipped files and images of a Compose project. The API's own checks accept each result. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { symlinkSync } from 'node:fs';
import t from 'tap';
import { fitManifest } from '../../../../runtime/components/manifests/plan/fit-manifest.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { addImage, tarOf, writeIndex } from '../../containers/testing/write-layout.ts';
import { contentNamesOf } from '../../recipe/images-schema.ts';
import { imageKeyFile, publicKeyFile } from '../../signing/key-files.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { openCompose } from './testing/open-compose.ts';

t.setTimeout(300_000);
const service = (volumes: string, more = '') =>
  `services: { a: { image: a:1, volumes: [${volumes}] } }\n${more}`;

t.test('a writable folder becomes a claim, and its files are shipped only on request', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'app/index.html': 'page', 'app/db/rows': 'test rows', 'app/run.conf': 'setting' });
  const mounts = './app:/www:ro, ./app/db:/db, ./app/db/logs:/logs, ~/media:/media, /cache';
  const { titles, objects, warnings, pod, find } = await render(service(mounts));
  t.strictSame(
    titles.filter((one) => one.startsWith('Persistent')),
    ['a-cache', 'folder-app-db', 'home-media'].map((name) => `PersistentVolumeClaim ${name}`),
    'these names never change, because the data is found by them',
  );
  t.match(JSON.stringify(objects), 'page');
  t.notMatch(JSON.stringify(objects), 'test rows');
  t.match(warnings, [/becomes the empty PVC folder-app-db.*\.\/app\/db: \{ seed: true/]);
  t.has(pod('a'), {
    containers: [
      {
        volumeMounts: [
          { mountPath: '/www/db', readOnly: true },
          { mountPath: '/www' },
          { subPath: 'data' },
          { subPath: 'data/logs' },
        ],
      },
    ],
  });
  t.has(find('Deployment a'), { spec: { strategy: { type: 'Recreate' } } });
  const seeded = await render(
    service(mounts, 'x-trivet: { volumes: { ./app/db: { seed: true, size: 5Gi } } }'),
  );
  t.match(JSON.stringify(seeded.objects), 'test rows');
  t.has(seeded.find('PersistentVolumeClaim folder'), {
    spec: { resources: { requests: { storage: '5Gi' } } },
  });
  t.strictSame(seeded.warnings, []);
});

t.test('a claim keeps its class and size when the recipe gets storage', async (t) => {
  const { render } = openCompose(t);
  const file = service('my_data:/data', 'volumes: { my_data: }');
  const local = await render(file);
  t.has(local.find('PersistentVolumeClaim my-data'), {
    metadata: { annotations: { 'trivet/grow': 'true', 'trivet.local/enforce-size': 'false' } },
    spec: { resources: { requests: { storage: '2Gi' } } },
  });
  t.notMatch(JSON.stringify(local.objects), /"storageClassName":"/, 'the site chooses the class');
  const previous = { file: 'old', objects: local.objects as never, isNamed: true };
  const next = await render(file, 'addons: [storage]', { previous });
  t.has(next.find('PersistentVolumeClaim my-data'), { spec: { storageClassName: 'replicated' } });
  t.strictSame([next.warnings, next.removals?.kept], [[], []]);
});

t.test('an existing local claim keeps its class and size when the site may choose', async (t) => {
  const { render } = openCompose(t);
  const local = await render(
    service('db:/data', 'volumes: { db: }\nx-trivet: { volumes: { db: { class: local } } }'),
  );
  const previous = { file: 'old', objects: local.objects as never, isNamed: true };
  const next = await render(service('db:/data', 'volumes: { db: }'), '', { previous });
  t.strictSame([next.warnings, next.removals?.kept], [[], []]);
  const [manifest, live] = [next, local].map(({ find }) => find('PersistentVolumeClaim db') as ApiObject);
  t.has(fitManifest(manifest!, live!).spec, {
    storageClassName: 'local',
    resources: { requests: { storage: '1Ti' } },
  });
});

t.test('services whose claims overlap stay on one machine', async (t) => {
  const { render } = openCompose(t);
  const file = `
services:
  a: { image: a:1, volumes: [x1:/x] }
  b: { image: a:1, volumes: [x1:/x, y1:/y] }
  c: { image: a:1, volumes: [y1:/y] }
  d: { image: a:1, volumes: [z1:/z] }
volumes: { x1: , y1: , z1: }
`;
  const { pod } = await render(file);
  t.match(JSON.stringify(pod('c').affinity), /preferred.*\["a","b","c"\]/, 'they may have to fail over');
  const local = await render(`${file}x-trivet: { volumes: { y1: { class: local } } }`);
  t.match(JSON.stringify(local.pod('c').affinity), /required.*\["a","b","c"\]/);
  t.equal(pod('d').affinity, undefined);
});

t.test('a changed file replaces the pod, and private files stay out of ConfigMaps', async (t) => {
  const { render, write } = openCompose(t);
  write({
    'a.conf': 'one',
    '.env': 'PIN=1234',
    password: 'open sesame',
    'tls/key.pem': '-----BEGIN PRIVATE KEY-----',
  });
  const file = `
services:
  a: { image: a:1, volumes: [./a.conf:/etc/a.conf:ro], secrets: [password] }
  b: { image: a:1, volumes: [.:/project:ro] }
secrets: { password: { file: password } }
`;
  const first = await render(file);
  const textOf = (kind: string) =>
    JSON.stringify(first.objects.filter((one) => stringAt(one, 'kind') === kind));
  t.notMatch(textOf('ConfigMap'), /PRIVATE KEY|sesame/);
  t.notMatch(JSON.stringify(first.objects), /PIN|strict: true/, 'neither .env nor the recipe is shipped');
  t.equal(textOf('Secret').split('sesame').length, 2);
  t.match(JSON.stringify(first.pod('a')), '/run/secrets/password');
  t.strictSame((await render(file)).pod('a'), first.pod('a'));
  write({ 'a.conf': 'two' });
  t.notSame((await render(file)).pod('a'), first.pod('a'));
});

t.test('large content and own code are images whose tags follow their content', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'site/big': Buffer.alloc(2 ** 20), 'app/package.json': '{"main":"main.js"}', 'app/main.js': '1' });
  const file = 'services: { app: { build: app, volumes: [./site:/www:ro] } }';
  const imagesOf = async () => {
    const { pod, recipe } = await render(file, '', { architecture: hostArchitecture });
    const named = [...listAt(pod('app'), 'initContainers'), ...listAt(pod('app'), 'containers')].map((one) =>
      stringAt(one, 'image'),
    );
    t.strictSame(named.toSorted(), recipe.images.flatMap(contentNamesOf).sort());
    return named;
  };
  const first = await imagesOf();
  write({ 'app/main.js': '2' });
  t.strictSame(
    (await imagesOf()).map((name) => first.includes(name)),
    [true, true, false],
  );
  write({ 'site/big': Buffer.alloc(2 ** 20, 1) });
  t.strictSame(
    (await imagesOf()).map((name) => first.includes(name)),
    [true, false, false],
  );
});

t.test('a pulled image is pinned, and gives its volumes, accounts and health check', async (t) => {
  const { render, at } = openCompose(t);
  const tar = tarOf(['etc/', { name: 'etc/passwd', content: Buffer.from('node:x:1000:1000::/:/bin/sh\n') }]);
  const config = { Volumes: { '/data': {}, '/logs/old': {} }, Healthcheck: { Test: ['CMD', '/check'] } };
  const { digest } = addImage(at('oci'), [{ tar }], { architecture: hostArchitecture.debian, config });
  const registry = spawn(process.execPath, [
    `${import.meta.dirname}/../../containers/testing/serve-layout.ts`,
    at('oci'),
  ]);
  t.teardown(() => registry.kill());
  const host = `127.0.0.1:${String((await once(registry.stdout, 'data'))[0]).trim()}`;
  const file = 'services: { a: { image: shop:1, user: node, volumes: [./logs:/logs] } }';
  const images = `images: [{ pull: "${host}/shop@${digest}", reference: "shop:1" }]`;
  const { pod, titles, warnings } = await render(file, images, { architecture: hostArchitecture });
  t.has(pod('a'), {
    containers: [
      {
        image: `docker.io/library/shop:1@${digest}`,
        securityContext: { runAsUser: 1000 },
        readinessProbe: { exec: { command: ['/check'] } },
      },
    ],
  });
  t.strictSame(
    titles.filter((one) => one.startsWith('Persistent')),
    ['a-data', 'a-logs-old', 'folder-logs'].map((name) => `PersistentVolumeClaim ${name}`),
  );
  t.strictSame(warnings, []);
  await t.rejects(
    render(file.replace('node', 'other'), images, { architecture: hostArchitecture }),
    /write the number of other/,
  );
});

t.test('each VOLUME of an image gets a claim at exactly its path', async (t) => {
  const { render, at } = openCompose(t);
  const config = { Volumes: { '/srv/rows/': {}, '/cache': {} } };
  writeIndex(at('oci'), [addImage(at('oci'), [{ tar: tarOf(['srv/']) }], { config })]);
  const { pod } = await render(
    `services:
  above: { image: a:1, volumes: [all:/srv, cache:/cache/] }
  plain: { image: b:1, volumes: [cache:/cache] }
  heir: { image: a:1, volumes_from: [plain] }
volumes: { all: , cache: }`,
    'images: [{ name: a, reference: "a:1", archive: oci }]',
  );
  const claimsOf = (name: string) =>
    listAt(pod(name), 'volumes').flatMap((one) => stringAt(one, 'persistentVolumeClaim', 'claimName') || []);
  t.strictSame(claimsOf('above'), ['all', 'cache', 'above-srv-rows']);
  t.strictSame(claimsOf('heir'), ['cache', 'heir-srv-rows']);
});

t.test('a Node project’s image has neither its data nor its secrets, and takes a command', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'app/package.json': '{"main":"a.js"}', 'app/a.js': '', 'app/data/rows': '', 'app/pin': '1234' });
  const { recipe, pod } = await render(`
services: { app: { build: app, command: node a.js -v, volumes: [./app/data:/data], secrets: [pin] } }
secrets: { pin: { file: app/pin } }
`);
  t.strictSame(recipe.images[0]?.node?.exclude?.length, 2);
  t.match(recipe.images[0]?.node?.exclude, [/data/, /pin/]);
  t.has(pod('app'), { containers: [{ command: ['node', 'a.js', '-v'] }] });
});

t.test('a shipped folder has no signing keys, recipes, variables or foreign files', async (t) => {
  const { render, write, at } = openCompose(t);
  write({
    'src/page': 'public',
    [`src/signing/${imageKeyFile}`]: 'hush',
    [`src/signing/${publicKeyFile}`]: '',
    'src/other.yaml': 'cluster:\n  secret: hush',
    'src/sub/prod.env': 'hush',
    outside: 'hush',
  });
  symlinkSync('../outside', at('src/link'));
  const { objects, warnings } = await render(service('./src:/src:ro'));
  t.match(JSON.stringify(objects), 'public');
  t.notMatch(JSON.stringify(objects), 'hush');
  t.match(warnings, [/left out: link, other.yaml, signing, sub.prod.env/]);
  await t.rejects(render(service('./src/signing:/k:ro')), /this has the keys/);
  write({ 'src/big': Buffer.alloc(2 ** 20) });
  await t.rejects(render(service('./src:/src:ro')), /must stay out/);
});

t.test('a read-only folder shows the claims in it, and a volume’s name decides its claim', async (t) => {
  const { pod, titles } = await openCompose(t).render(`
services:
  db: { image: a:1, volumes: [./store/db:/db, renamed:/a, same:/b, /var/log/db:/log] }
  backup: { image: a:1, volumes: [./store:/source:ro] }
volumes: { renamed: { name: r_old }, same: { name: r_old } }
`);
  const [container] = listAt(pod('backup'), 'containers');
  t.has(listAt(container, 'volumeMounts'), [
    { mountPath: '/source/db', subPath: 'data', readOnly: true },
    { mountPath: '/source' },
  ]);
  t.strictSame(
    titles.filter((one) => one.startsWith('Persistent')).map((one) => one.split(' ')[1]),
    ['folder-store-db', 'old', 'path-var-log-db'],
  );
});
