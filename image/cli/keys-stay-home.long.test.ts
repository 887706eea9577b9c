/**
 * Runs each command that makes keys in one folder, with its defaults, and then ships that folder in each way.
 * The Dockerfile needs Buildah on the PATH.
 */
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { globSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { builderCommand, homeEnvironment } from '../../runtime/testing/commands.ts';
import { type DirectoryNode, walk } from '../base/file-tree/file-tree.ts';
import { isInstalled } from '../base/process/is-installed.ts';
import { objectsOf } from '../builder/application/testing/open-project.ts';
import { nodeAt } from '../builder/containers/read-tree.ts';
import { elfFor, openImages } from '../builder/containers/testing/own-images.ts';
import { addImage, tarOf, writeIndex } from '../builder/containers/testing/write-layout.ts';

t.setTimeout(900_000);

const { directory, at, write, make, resolve, push } = await openImages(t);
const home = homeEnvironment(at('home'));
const trivet = builderCommand.with({ cwd: at('shop'), env: home });
const git = (...words: string[]) => execFileSync('git', words, { cwd: at('shop'), encoding: 'utf8' });
const application = {
  'index.js': '',
  'package.json': '{}',
  Dockerfile: 'FROM scratch\nCOPY . /app\n',
  'compose.yaml': 'services: { web: { image: a:1, volumes: [.:/app:ro], env_file: production } }',
};
const logins = { '.env': 'PIN=marked', '.npmrc': '_authToken=marked' };
for (const [name, text] of Object.entries({ ...application, ...logins, production: 'A=1' }))
  write({ [`shop/${name}`]: text });
git('init', '--quiet');
// No command asks the bucket, so the mock registry's address stands in for it.
const bucketHost = push('0', []).split('/')[0];
for (const words of [
  'recipe new shop',
  'keys create',
  `fleet create s3:https://${bucketHost}/fleet`,
  'fleet keygen',
  'fleet add oslo',
  'factory batch shop.yaml --count 2 --out batch-1',
])
  await trivet.output(words.split(' '));
const recipe = readFileSync(at('shop/shop.yaml'));
write({ 'shop/shop.yaml~': recipe, 'shop/out/shop/trivet-shop-1.recipe.yaml': recipe });

/** Docker is left out, so that Buildah builds. Its images stay in the test's folder. */
const hasBuildah = isInstalled('buildah', process.env.PATH);
mkdirSync(at('bin'));
if (hasBuildah) symlinkSync(execFileSync('which', ['buildah']).toString().trim(), at('bin/buildah'));
write({
  'storage.conf': `[storage]\ndriver = "vfs"\ngraphroot = "${at('storage')}"\nrunroot = "${at('storage-run')}"\n`,
});
const environment = { ...home, PATH: at('bin'), CONTAINERS_STORAGE_CONF: at('storage.conf') };
const from = push('1', [{ name: 'usr/bin/node', content: elfFor('x86_64') }]);
const shipped = ['.gitignore', 'factory.pub', 'production', ...Object.keys(application)].sort();

async function namesOf(image: string, fields = ''): Promise<readonly string[]> {
  const { root } = await make(`${fields}\nimages: [{ name: web, ${image} }]`, { environment });
  return [...walk(nodeAt(root, '/app') as DirectoryNode)].map((one) => one.path);
}

await t.test('Git would commit no private key', async (t) => {
  const files = git('ls-files', '--others', '--exclude-standard').trim().split('\n');
  t.ok(files.includes('fleet/fleet.json'));
  const secret = files.filter((file) =>
    /PRIVATE KEY|siteKey|voucher:/.test(readFileSync(at(`shop/${file}`), 'utf8')),
  );
  t.strictSame(secret, []);
});

await t.test('"folders" and a Node project have only the application', async (t) => {
  t.strictSame(await namesOf(`from: "${from}", folders: [{ path: /app, source: shop }]`), shipped);
  t.strictSame(await namesOf(`from: "${from}", node: shop`), shipped);
});

await t.test('a mount has only the application', async (t) => {
  const objects = objectsOf(await resolve('compose: shop', { environment, architecture: null }));
  const paths = JSON.stringify(objects).match(/(?<="path":"content\/)[^"]+/g);
  t.strictSame(
    paths,
    shipped.filter((name) => name !== 'production'),
  );
});

await t.test('a Dockerfile with "COPY . /app"', { skip: !hasBuildah && 'needs buildah' }, async (t) => {
  t.strictSame(await namesOf('build: shop'), shipped, 'has only the application');
  t.strictSame(globSync('storage/**/*.key', { cwd: directory }), [], 'the engine has got no key');
  t.strictSame(await namesOf('build: shop', 'ship: [shop/.env]'), ['.env', ...shipped]);
  const asking = 'build: { context: shop, dockerfileInline: "FROM scratch\\nCOPY .env .npmrc /app/" }';
  t.strictSame(await namesOf(asking), ['.env'], 'has the variables that it asks for');

  const { privateKey } = generateKeyPairSync('ed25519');
  write({ 'shop/tls.pem': privateKey.export({ type: 'pkcs8', format: 'pem' }) });
  await t.rejects(namesOf('build: shop'), /tls\.pem has a private key.*"ship: \[shop\/tls\.pem\]"/);
  t.strictSame(await namesOf('build: shop', 'ship: [shop/tls.pem]'), [...shipped, 'tls.pem']);
  write({ 'shop/.dockerignore': '*.pem\n.dockerignore' });
  t.strictSame(await namesOf('build: shop'), shipped, 'follows .dockerignore');
  rmSync(at('shop/tls.pem'));
});

await t.test('a copy of any key is refused in each way', async (t) => {
  const keys = globSync('{shop,home}/**/{*.key,site-key.yaml,secret}', { cwd: directory });
  for (const name of [
    'image',
    'db',
    'root',
    'operator',
    'fleet',
    'recovery',
    'reports',
    'personal',
    'factory',
  ])
    t.ok(
      keys.some((file) => path.basename(file) === `${name}.key`),
      `there is a ${name}.key`,
    );
  const allowed = 'ship: [shop/notes]';
  const message = /which Trivet never ships/;
  for (const file of keys) {
    write({ 'shop/notes': readFileSync(at(file)) });
    await t.rejects(resolve(`${allowed}\ncompose: shop`, { environment, architecture: null }), message, file);
  }
  write({ 'shop/notes': readFileSync(at('shop/fleet/fleet.key')) });
  const images = [`from: "${from}", folders: [{ path: /app, source: shop }]`, `from: "${from}", node: shop`];
  for (const image of [...images, ...(hasBuildah ? ['build: shop'] : [])])
    await t.rejects(namesOf(image, allowed), /fleet\.key in \/app\/notes, which Trivet never ships/, image);
});

await t.test('a fleet publishes no key', async (t) => {
  const data = { key: readFileSync(at('shop/fleet/recovery.key'), 'base64') };
  const object = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' }, data };
  write({ 'shop/fleet/all/secret.yaml': JSON.stringify(object) });
  t.match(await trivet.run(['fleet', 'render', 'oslo']), {
    code: 1,
    err: /Secret a has the private key \S+recovery\.key/,
  });
  const layer = { tar: tarOf([{ name: 'app/k', content: readFileSync(at('shop/fleet/fleet.key')) }]) };
  writeIndex(at('saved'), [addImage(at('saved'), [layer])]);
  execFileSync('tar', ['-C', at('saved'), '-cf', at('saved.tar'), '.']);
  // The refusal comes before the first request to the bucket.
  const env = { ...home, AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const added = await trivet.with({ env }).run(['fleet', 'image', 'add', at('saved.tar'), '--name', 'a:1']);
  t.match(added, { code: 1, err: /fleet\.key in \/app\/k, which Trivet never ships/ });
});
