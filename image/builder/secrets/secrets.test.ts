/** Takes each way into an image, and expects the owner's secrets to be left out or refused. */
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, symlinkSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { type DirectoryNode, walk } from '../../base/file-tree/file-tree.ts';
import { run } from '../../base/process/run.ts';
import { resolveApplication } from '../application/resolve-application.ts';
import { objectsOf, openProject } from '../application/testing/open-project.ts';
import { nodeAt } from '../containers/read-tree.ts';
import { elfFor, openImages } from '../containers/testing/own-images.ts';
import { addImage, tarOf, writeIndex } from '../containers/testing/write-layout.ts';
import { readRecipe } from '../recipe/parse.ts';

const newKey = () =>
  generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
const [ownKey, personalKey, otherKey] = [newKey(), newKey(), newKey()];
const [secret, updateKey] = ['9f4c1e77b02d86a35c19e0d4', 'Zq81mK0xTT4vb7RwL2nYp5Hc'];
const cluster = `cluster: { name: a, secret: ${secret} }\n`;
const foldersOf = (source: string, more = '') =>
  `${cluster}images: [{ name: a, debian: [dash], command: [sh], folders: [{ path: /www, source: ${source}${more} }] }]`;

async function openOwner(t: Test) {
  const project = await openImages(t);
  const { at, write } = project;
  write({
    '.git/config': '',
    'web/page': 'public',
    'web/signing/image.key': ownKey,
    'web/signing/image.pub': '',
    'web/signing/update.key': `${updateKey}\n`,
    '.config/stick/any-name': personalKey,
  });
  mkdirSync(at('.config/trivet/keys'), { recursive: true });
  symlinkSync('../../stick', at('.config/trivet/keys/shop'));
  const environment = { ...project.environment, XDG_CONFIG_HOME: at('.config') };
  const check = (fields: string) => project.resolve(fields, { architecture: null, environment });
  const namesIn = async (fields: string, folder: string) => {
    const { root, warnings } = await project.make(fields, { environment });
    return { warnings, names: [...walk(nodeAt(root, folder) as DirectoryNode)].map(({ path }) => path) };
  };
  return { ...project, check, namesIn };
}

await t.test('"folders" and "node" leave out keys, logins, recipes and output', async (t) => {
  const { write, namesIn, push } = await openOwner(t);
  const from = push('1', [{ name: 'usr/share/sample.key', content: Buffer.from(otherKey) }]);
  write({
    'web/package.json': '{"main":"page"}',
    'web/.env': 'A=1',
    'web/prod.env': 'A=1',
    'web/.npmrc': 'token',
    'web/shop.yaml~': `architecture: x86_64\ntarget: cloud\n${cluster}`,
    'web/out/shop/trivet-shop-1.recipe.yaml': cluster,
    'web/local/trivet-shop-1.update': '',
    'web/updates/root/1.json': 'trivet-root-1',
    'web/updates/files/1.update': '',
    'web/shop.backup': 'age-encryption.org/v1',
    'web/.env-prod': 'A=1',
    'web/model.yaml': 'architecture: resnet50\ntarget: defect',
    'web/app.yaml': 'cluster:\n  secret: $CLUSTER_SECRET',
    'web/sky.env': Buffer.alloc(4),
    'web/settings.yaml': 'cluster: a\nlogin:\n  secret: b',
  });
  const image = (fields: string) => `${cluster}images: [{ name: a, from: "${from}", ${fields} }]`;
  const folders = image('folders: [{ path: /app, source: web }]');
  const shipped = ['app.yaml', 'model.yaml', 'package.json', 'page', 'settings.yaml', 'sky.env'];
  const { names, warnings } = await namesIn(folders, '/app');
  t.strictSame(names, shipped);
  t.match(warnings, [
    /left out: \S+\/\.env, \S+-prod, \S+\/prod\.env\..*"ship: \[web\/\.env, \S+ web\/prod\.env\]"/,
  ]);
  t.strictSame((await namesIn(`ship: [web/.env]\n${folders}`, '/app')).names, ['.env', ...shipped]);
  const node = image('node: web').replace(
    from,
    push('2', [{ name: 'usr/bin/node', content: elfFor('x86_64') }]),
  );
  t.strictSame((await namesIn(node, '/app')).names, shipped);
});

await t.test('a copy of a secret is refused under any name, and "ship" does not allow it', async (t) => {
  const { write, check } = await openOwner(t);
  const copies = [
    [ownKey, /the private key \S+signing\/image\.key/],
    [btoa(`kubeconfig: ${personalKey}`), /the private key \S+any-name/],
    [gzipSync(ownKey), /image\.key, packed in \S+notes\.gz/],
    [`join with ${secret}`, /the cluster’s secret/],
    [updateKey, /the key \S+update\.key/],
    [`s1.${Buffer.from('{"name":"shop-1"}').toString('base64url')}`, /the key of a site/],
  ] as const;
  for (const [content, name] of copies) {
    write({ 'web/notes.gz': content });
    const message = new RegExp(`line 6: images\\[0\\]: the image a has .*${name.source} in /www/notes\\.gz`);
    await t.rejects(check(`ship: [web]\n${foldersOf('web')}`), { code: 'keys', message });
  }
  await t.resolves(check(foldersOf('web', ', exclude: ["*.gz"]')));
  await t.rejects(check(`ship: [web/signing]\n${foldersOf('web', ', exclude: ["*.gz"]')}`), /never ships/);
  await t.rejects(
    check('files: [{ path: /etc/k, source: web/signing/image.key }]'),
    /files\[0\].*never ships/,
  );
  const settings = `${cluster}images: [{ name: a, debian: [dash], command: [sh], environment: { A: ${secret} } }]`;
  await t.rejects(check(settings), /environment of a has the cluster’s secret/);
});

await t.test('an object is refused with a secret, also in Base64', async (t) => {
  const { write, check } = await openOwner(t);
  const objects = [
    { kind: 'Secret', data: { k: btoa(btoa(ownKey)) } },
    { kind: 'ConfigMap', binaryData: { k: btoa(`x${secret}`) } },
    { kind: 'ConfigMap', data: { k: personalKey } },
  ];
  for (const fields of objects) {
    write({ 'm.json': JSON.stringify({ apiVersion: 'v1', metadata: { name: 'b' }, ...fields }) });
    const { message } = await check(`${cluster}manifests: [m.json]`).catch((error) => error);
    t.match(message, /m\.json.* b has the .*never ships/);
    t.notMatch(message, secret);
  }
});

await t.test('an archive or a pulled image is refused if any layer has a key', async (t) => {
  const { at, check, make, push } = await openOwner(t);
  const layers = [[{ name: 'app/k', content: Buffer.from(ownKey) }], ['app/.wh.k']];
  writeIndex(at('saved'), [
    addImage(
      at('saved'),
      layers.map((entries) => ({ tar: tarOf(entries) })),
    ),
  ]);
  await run('tar', ['-C', at('saved'), '-czf', at('saved.tar.gz'), '.']);
  const message = /has the private key \S+ in \/app\/k, .*later step/;
  await t.rejects(check('images: [{ name: a, archive: saved.tar.gz }]'), { message });
  await t.rejects(make(`images: [{ pull: "${push('1', layers[0]!)}" }]`), { message });
  const variables = push('2', [], { config: { Env: [`A=${secret}`] } });
  await t.resolves(make(`images: [{ pull: "${variables}" }]`));
  await t.rejects(make(`${cluster}images: [{ pull: "${variables}" }]`), /secret in its settings/);
});

await t.test('another private key ships only if the recipe names it', async (t) => {
  const { write, check } = await openOwner(t);
  write({ 'web/node_modules/tls/test/fixture.pem': otherKey, 'web/package.json': '{"main":"page"}' });
  await t.resolves(check(foldersOf('web')));
  write({
    'web/server.key': otherKey,
    'compose.yaml': 'services: { a: { image: a:1, volumes: [./web:/w:ro] } }',
  });
  for (const fields of [foldersOf('web'), 'images: [{ name: a, node: web }]', 'compose: compose.yaml']) {
    await t.rejects(check(fields), /server\.key has a private key.*"ship: \[web\/server\.key\]"/);
    const { written } = await check(`ship: [web/server.key]\n${fields}`);
    t.notOk('ship' in written, 'a rebuild needs no "ship"');
  }
  write({ 'web/ci.kubeconfig': `client-key-data: ${btoa(newKey())}` });
  await t.rejects(check(`ship: [web/server.key]\n${foldersOf('web')}`), /ci\.kubeconfig has a private key/);
  await t.rejects(check('ship: [web/sever.key]'), /ship: there is no \S+sever\.key/);
});

await t.test('a file from outside of the repository ships only if the recipe names it', async (t) => {
  const { write, at } = openProject(t);
  write({ 'app/.git/config': '', 'app/shared/a': 'own', 'other/.env': 'A=foreign', 'other/Dockerfile': '' });
  mkdirSync(at('app/deploy'));
  symlinkSync('../../other', at('app/deploy/link'));
  const check = async (service: string, fields = 'compose: compose.yaml') => {
    const file = at('app/deploy/r.yaml');
    write({
      'app/deploy/compose.yaml': `services: { a: { image: a:1, ${service} } }`,
      'app/deploy/r.yaml': `name: r\narchitecture: x86_64\ntarget: cloud\n${fields}`,
    });
    const options = { cache: { directory: at('cache') }, environment: {}, offline: false, lock: null };
    return resolveApplication(await readRecipe(file), file, {
      ...options,
      warn: () => {},
      architecture: null,
    });
  };
  await t.resolves(check('volumes: [../shared:/s:ro]'));
  const outside = [
    'volumes: [../../other/.env:/e:ro]',
    'volumes: [./link/.env:/e:ro]',
    'env_file: link/.env',
  ];
  for (const service of [...outside, 'build: ../../other'])
    await t.rejects(check(service), /compose\.yaml, line 1.* is outside of the project .*"ship: \[/);
  for (const service of outside)
    t.match(
      JSON.stringify(objectsOf(await check(service, 'compose: compose.yaml\nship: [../../other]'))),
      'foreign',
    );
  await t.rejects(check('', 'files: [{ path: /etc/e, source: link/.env }]'), /leads to .* is outside/);
  await t.resolves(check('', 'files: [{ path: /etc/e, source: ../../other/.env }]'));
});
