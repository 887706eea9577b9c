import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { architectureOf } from '../../../base/architecture.ts';
import { type DirectoryNode, walk } from '../../../base/file-tree/file-tree.ts';
import { nodeAt } from '../read-tree.ts';
import { elfFor, openImages, recipeFor } from '../testing/own-images.ts';
import { tarOf } from '../testing/write-layout.ts';
import { listNodePackages } from './list-packages.ts';

t.setTimeout(300_000);

type Files = Readonly<Record<string, string | Buffer>>;
/** The fields that package.json and the lock file share, the files, and the fields of the lock file alone. */
type MockPackage = readonly [manifest: object, files?: Files, entry?: object];

const programs = ['usr/bin/node', 'usr/bin/env', 'bin/sh'].map((name) => ({
  name,
  content: elfFor('x86_64'),
}));
const filesBelow = (root: DirectoryNode, directory: string): string[] =>
  [...walk(nodeAt(root, directory) as DirectoryNode)].flatMap(({ path, node }) =>
    node.kind === 'directory' ? [] : path,
  );

/** Writes a project into `app`, and serves its packages to the real npm. */
async function openNode(t: Test, manifest: object, packages: Readonly<Record<string, MockPackage>>) {
  const images = await openImages(t);
  const archives = new Map<string, Buffer>();
  const server = createServer(
    ({ url = '' }, answer) => void answer.writeHead(archives.has(url) ? 200 : 404).end(archives.get(url)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close().closeAllConnections());
  const registry = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  Object.assign(process.env, {
    npm_config_registry: registry,
    npm_config_cache: images.at('npm'),
    npm_config_noproxy: '127.0.0.1',
  });
  const entries = Object.entries(packages).map(([name, [fields, files, entry]]) => {
    const all = { ...files, 'package.json': JSON.stringify({ name, version: '1.0.0', ...fields }) };
    const archive = gzipSync(
      tarOf(
        Object.entries(all).map(([file, content]) => ({
          name: `package/${file}`,
          content: Buffer.from(content),
          mode: 0o644,
        })),
      ),
    );
    archives.set(`/${name}.tgz`, archive);
    const integrity = `sha512-${createHash('sha512').update(archive).digest('base64')}`;
    return [
      `node_modules/${name}`,
      { version: '1.0.0', resolved: `${registry}/${name}.tgz`, integrity, ...fields, ...entry },
    ];
  });
  images.write({
    'app/package.json': JSON.stringify(manifest),
    'app/package-lock.json': JSON.stringify({
      lockfileVersion: 3,
      packages: { '': manifest, ...Object.fromEntries(entries) },
    }),
  });
  return images;
}

const buildFor = (cpu: string, libc: string): MockPackage => [
  { os: ['linux'], cpu: [cpu], libc: [libc] },
  { 'a.node': elfFor(cpu === 'x64' ? 'x86_64' : 'arm64') },
  { optional: true },
];
const builds = {
  'red-linux-x64-gnu': buildFor('x64', 'glibc'),
  'red-linux-x64-musl': buildFor('x64', 'musl'),
  'red-linux-arm64-gnu': buildFor('arm64', 'glibc'),
};
const optionalDependencies = Object.fromEntries(Object.keys(builds).map((name) => [name, '1.0.0']));
const red: MockPackage = [
  { bin: { red: 'red.js' }, license: 'MIT', optionalDependencies, scripts: { postinstall: 'exit 1' } },
  { 'red.js': '#!/usr/bin/env node\n' },
  { hasInstallScript: true },
];
const linter: MockPackage = [{ bin: { lint: 'a.js' } }, { 'a.js': '' }, { dev: true }];
const project = {
  scripts: { start: 'red --port=1' },
  dependencies: { red: '1.0.0' },
  devDependencies: { linter: '1.0.0' },
};

await t.test('"node" installs the locked production packages for the target', async (t) => {
  const { make, resolve, write, push, at, cache, directory } = await openNode(t, project, {
    red,
    linter,
    ...builds,
  });
  const left = ['.env', 'lib/.env.local', '.npmrc', '.git/config', 'node_modules/own/a.js', 'test/a.js'];
  write({
    ...Object.fromEntries(left.map((name) => [`app/${name}`, ''])),
    'app/.dockerignore': 'test\r\n.docker*\r\n*.json\r\n',
  });
  const recipe = `strict: true\nimages: [{ name: a, node: app, from: "${push('1', programs)}" }]`;
  const first = await make(recipe);
  t.strictSame(filesBelow(first.root, '/app'), [
    'node_modules/.bin/red',
    'node_modules/red/package.json',
    'node_modules/red/red.js',
    'node_modules/red-linux-x64-gnu/a.node',
    'node_modules/red-linux-x64-gnu/package.json',
    'package-lock.json',
    'package.json',
  ]);
  t.match(first.settings, {
    Entrypoint: ['red', '--port=1'],
    WorkingDir: '/app',
    Env: [/^PATH=\/app\/node_modules\/\.bin:\/usr/, 'NODE_ENV=production'],
  });
  t.match(first.warnings, {
    length: 2,
    0: /left out: \S+\/\.env, \S+\/\.env\.local\. .*"ship: \[app\/\.env, app\/lib\/\.env\.local\]"/,
    1: /these install scripts do not run: red\. /,
  });
  t.match(await listNodePackages(first.recipe.images, cache, directory), {
    length: 2,
    0: { name: /^red$/, version: /^1\.0\.0$/, license: /^MIT$/ },
  });

  const installedFor = async (text: string, name: 'x86_64' | 'arm64') => {
    const { recipe } = await resolve(text, { architecture: architectureOf(name) });
    return (await listNodePackages(recipe.images, cache, directory)).at(-1)?.name;
  };
  t.equal(
    await installedFor(`${recipeFor('arm64')}images: [{ name: a, node: app }]`, 'arm64'),
    'red-linux-arm64-gnu',
  );
  const alpine = push('2', [...programs, 'lib/ld-musl-x86_64.so.1']);
  t.equal(
    await installedFor(`images: [{ name: a, node: app, from: "${alpine}" }]`, 'x86_64'),
    'red-linux-x64-musl',
  );

  cpSync(at('app'), at('a'), { recursive: true });
  const beside = `images: ${JSON.stringify(first.written.images)}`;
  const again = await make(beside, { lock: first.pins, cache: { directory: at('other') } });
  t.strictSame(
    [again.description, again.pins],
    [first.description, first.pins],
    'an empty cache gives the same',
  );
  rmSync(at('npm'), { recursive: true });
  t.equal((await make(recipe, { offline: true })).description, first.description);
  await t.rejects(
    resolve('images: [{ name: a, node: app }]', { offline: true, cache: { directory: at('empty') } }),
    { code: 'offline' },
  );
  write({ 'a/new.js': '' });
  await t.rejects(make(beside), { message: /the folder a has the digest/ });
});

await t.test('"node" names packages that need their install script', async (t) => {
  const sqlite: MockPackage = [{}, { 'binding.gyp': '' }, { hasInstallScript: true }];
  const serial: MockPackage = [
    { scripts: { install: 'node-gyp-build' } },
    { 'prebuilds/linux-x64/a.node': elfFor('x86_64') },
    { hasInstallScript: true },
  ];
  const manifest = { main: 'package.json', dependencies: { sqlite: '1.0.0', serial: '1.0.0' } };
  const { make } = await openNode(t, manifest, { sqlite, serial });
  const messageOf = (text: string) =>
    make(`${text}images: [{ name: a, node: app }]`).catch((error) => error.message);
  const here = await messageOf('');
  t.match(here, /the package sqlite gets its addon from its install script.*"build"/);
  t.notMatch(here, 'serial');
  t.match(await messageOf(recipeFor('arm64')), /the package serial .* for arm64/, 'also for local nodes');
});

await t.test('"node" names a package whose install script downloads its program', async (t) => {
  const withScript = (text: string): MockPackage => [
    { scripts: { install: 'node install.js' } },
    { 'install.js': text },
    { hasInstallScript: true },
  ];
  const manifest = { main: 'package.json', dependencies: { video: '1.0.0', banner: '1.0.0' } };
  const packages = { video: withScript('downloadFile(url)'), banner: withScript('console.log("thanks")') };
  const { make, check, push } = await openNode(t, manifest, packages);
  const recipe = `strict: true\nimages: [{ name: a, node: app, from: "${push('1', programs)}" }]`;
  t.match((await check(recipe)).warnings, [/these install scripts do not run: video, banner\./]);
  const { message } = await make(recipe).catch((error) => error);
  t.match(message, /the package video gets its program from its install script/);
  t.notMatch(message, 'banner');
});

await t.test('"node" refuses pnpm, and a lock file that npm has made from its node_modules', async (t) => {
  const { check, write, at } = await openNode(t, { dependencies: { red: '1.0.0' } }, {});
  const recipe = 'images: [{ name: a, node: app }]';
  const stored = 'node_modules/.pnpm/red@1.0.0/node_modules/red';
  const packages = { [stored]: { version: '1.0.0' }, 'node_modules/red': { resolved: stored, link: true } };
  write({ 'app/pnpm-lock.yaml': '', 'app/package-lock.json': JSON.stringify({ packages }) });
  await t.rejects(check(recipe), {
    message: /package-lock.json describes the node_modules of pnpm: delete both/,
  });
  rmSync(at('app/package-lock.json'));
  await t.rejects(check(recipe), { message: /uses pnpm.*delete node_modules and run/ });
});

await t.test('"node" ships the node_modules of compiled output, and names those it leaves out', async (t) => {
  const { make, write, push } = await openNode(t, { main: '.output/index.js' }, {});
  write({
    'app/.output/index.js': 'require("a")',
    'app/.output/node_modules/a/index.js': '',
    'app/.output/node_modules/a/node_modules/b/index.js': '',
    'app/page/node_modules/.package-lock.json': '',
    'app/ignored/node_modules/.package-lock.json': '',
    'app/.dockerignore': 'ignored',
  });
  const recipe = `images: [{ name: a, node: app, from: "${push('1', programs)}" }]`;
  const { root, warnings } = await make(recipe);
  t.strictSame(filesBelow(root, '/app/.output/node_modules'), ['a/index.js', 'a/node_modules/b/index.js']);
  t.notOk(nodeAt(root, '/app/page/node_modules'));
  t.match(warnings, {
    length: 1,
    0: /left out: \S+page\/node_modules\. .*"ship: \[app\/page\/node_modules\]"/,
  });
  const shipped = await make(`ship: [app/page/node_modules]\n${recipe}`);
  t.ok(nodeAt(shipped.root, '/app/page/node_modules'));
  t.strictSame(shipped.warnings, []);
});

await t.test('"node" says what to do about the lock file and the start script', async (t) => {
  const { check, resolve, write, at } = await openNode(t, project, { red, linter });
  const recipe = 'images: [{ name: a, node: app }]';
  t.match((await check(recipe)).warnings, [
    /do not run: red/,
    /lacks red-linux-x64-gnu, which red needs on x86_64/,
  ]);
  for (const [fields, message] of [
    [{ scripts: { start: 'A=1 lint' } }, /lint belongs to linter, which is only in "devDependencies"/],
    [{ scripts: { start: 'node dist/main.js' } }, /starts \/app\/dist\/main\.js, which is not in the image/],
    [{ scripts: {} }, /does not say how to start/],
    [{ dependencies: { other: '1' } }, /is outdated, it lacks other: run "npm install --package-lock-only"/],
    [{ dependencies: { red: '^2.0.0' } }, /is outdated, it has other versions of red/],
  ] as const) {
    write({ 'app/package.json': JSON.stringify({ ...project, ...fields }) });
    await t.rejects(check(recipe), { message });
  }
  for (const [node, count] of [
    ['>=20.19', 2],
    ['>=22.9', 3],
  ] as const) {
    write({ 'app/package.json': JSON.stringify({ ...project, engines: { node } }) });
    t.equal((await check(recipe)).warnings.length, count, `Debian's Node and ${node}`);
  }
  write({ 'app/package.json': JSON.stringify(project), 'app/package-lock.json': '{' });
  await t.rejects(resolve(recipe), { message: /package-lock\.json cannot be read/ });
  rmSync(at('app/package-lock.json'));
  await t.rejects(check(recipe), { message: /has no package-lock\.json/ });
  write({ 'app/yarn.lock': '' });
  await t.rejects(check(recipe), { message: /uses Yarn.* or use "build"/ });
});

await t.test('"node" installs workspaces, with their commands', async (t) => {
  const manifest = { scripts: { start: 'serve' }, workspaces: ['lib'] };
  const { make, write, push } = await openNode(t, manifest, {});
  const packages = {
    '': manifest,
    lib: { version: '1.0.0', bin: { serve: 'index.js' } },
    'node_modules/lib': { resolved: 'lib', link: true },
  };
  write({
    'app/package-lock.json': JSON.stringify({ lockfileVersion: 3, packages }),
    'app/lib/package.json': JSON.stringify({
      name: 'lib',
      version: '1.0.0',
      bin: { serve: 'index.js' },
      scripts: { prepare: 'exit 1' },
    }),
    'app/lib/index.js': '#!/usr/bin/env node\n',
    'app/lib/node_modules/linter/index.js': '',
  });
  const { root } = await make(`images: [{ name: a, node: app, from: "${push('1', programs)}" }]`);
  t.ok(nodeAt(root, '/app/node_modules/lib/index.js'));
  t.equal(nodeAt(root, '/app/node_modules/.bin/serve')?.ownership.mode, 0o755);
  t.notOk(nodeAt(root, '/app/lib/node_modules'));
});

await t.test(
  '"node" leaves out the recipe, the keys and the output, and checks the version of Node',
  async (t) => {
    const { make, write, push } = await openImages(t);
    const base = push('1', programs, { config: { Env: ['NODE_VERSION=20.19.2'], Cmd: ['node'] } });
    const manifest = {
      engines: { node: '^20.20 || >=22.9' },
      scripts: { prestart: 'node a', start: 'node a' },
    };
    write({
      'package.json': JSON.stringify(manifest),
      'a.js': '',
      'k/image.key': '',
      'k/image.pub': '',
      'out/r/trivet-r-1.raw': '',
    });
    const { root, settings, warnings } = await make(
      `images: [{ name: a, node: { source: ., exclude: [cache, oci, pause] }, from: "${base}" }]`,
    );
    t.strictSame([...(nodeAt(root, '/app') as DirectoryNode).entries.keys()], ['a.js', 'package.json']);
    t.strictSame([settings.Entrypoint, settings.Cmd], [['/bin/sh', '-c', 'node a && node a'], undefined]);
    t.match(warnings, [/the project needs Node \^20\.20 \|\| >=22\.9, but the image has 20\.19\.2/]);
  },
);
