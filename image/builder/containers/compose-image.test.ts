import { rmSync } from 'node:fs';
import t from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { blobFile } from '../registry/blob-store.ts';
import { inspectImage } from './inspect-image.ts';
import { nodeAt, readTextAt } from './read-tree.ts';
import { elfFor, openImages, recipeFor } from './testing/own-images.ts';
import { tarOf } from './testing/write-layout.ts';
import { digestOf } from './write-image.ts';

const entries = [
  { name: 'bin/web', content: elfFor('x86_64') },
  { name: 'etc/passwd', content: Buffer.from('web:x:101:102::/srv:/bin/false') },
  { name: 'etc/link', kind: 'link', target: '../etc/passwd' },
  'srv/old',
] as const;
const config = {
  Entrypoint: ['web'],
  Cmd: ['-f'],
  Env: ['PATH=/bin', 'A=1=2', 'B=1'],
  Volumes: { '/data': {} },
};

await t.test('"from" adds files to a pulled base, which the lock file pins', async (t) => {
  const { push, make, write } = await openImages(t);
  const base = push('1', entries, { config });
  write({ 'site/index.html': 'new' });
  const recipe = `images: [{ name: a, from: "${base}", folders: [{ path: /srv, source: site }], environment: { B: "2" } }]`;
  const first = await make(recipe);
  t.strictSame(first.settings, { ...config, Env: ['PATH=/bin', 'A=1=2', 'B=2'] });
  t.equal(await readTextAt(first.root, '/srv/index.html'), 'new');
  t.ok(nodeAt(first.root, '/srv/old'));
  t.notMatch(first.description, 'aliases', 'the digest of the base does not name the new image');
  t.match(first.pins, { pulled: [{ name: base, digest: /^sha256:/ }] });
  push('1', [...entries, 'more'], { config });
  t.equal((await make(recipe, { lock: first.pins })).description, first.description);
  t.not((await make(recipe)).description, first.description);
  const again = await make(`images: ${JSON.stringify(first.written.images)}`);
  t.equal(again.description, first.description, 'the recipe beside the image names the digest');
});

await t.test('"from" takes a command, a directory and a user, who gets an account', async (t) => {
  const { push, make } = await openImages(t);
  const start = `name: a, from: "${push('1', entries, { config })}"`;
  const { root, settings } = await make(
    `images: [{ ${start}, command: [/bin/web], workingDirectory: /work, user: "999" }]`,
  );
  t.has(settings, { Entrypoint: ['/bin/web'], WorkingDir: '/work', User: '999' });
  t.notOk(settings.Cmd);
  t.equal(nodeAt(root, '/work')?.kind, 'directory');
  t.match(await readTextAt(root, '/etc/passwd'), /false\nuser999:x:999:999::\/home\/user999:/);
  t.equal(await readTextAt(root, '/etc/group'), 'group999:x:999:\n');
  t.equal(nodeAt(root, '/home/user999')?.ownership.userId, 999);
  const known = await make(`images: [{ ${start}, user: "101" }]`);
  t.equal(await readTextAt(known.root, '/etc/passwd'), 'web:x:101:102::/srv:/bin/false');
});

await t.test('local nodes warn if the base is not for the architecture of the recipe', async (t) => {
  const { push, make } = await openImages(t);
  const base = push('1', entries, { config });
  for (const field of ['from', 'pull']) {
    const { warnings } = await make(`${recipeFor('arm64')}images: [{ name: a, ${field}: "${base}" }]`);
    t.match(warnings, [/is for linux\/amd64, not for linux\/arm64/]);
  }
});

await t.test('inspectImage reads settings and files, and merges the layers once', async (t) => {
  const { push, make, cache } = await openImages(t);
  const name = push('1', entries, { config });
  const { pins, root } = await make(`images: [{ pull: "${name}" }]`);
  const { digest } = pins.pulled![0]!;
  const image = await inspectImage({ name, digest, cache, architecture: architectureOf('x86_64') });
  t.strictSame(image.settings, config);
  t.equal(await image.readText('/etc/link'), await readTextAt(root, '/etc/passwd'));
  rmSync(blobFile(cache, digestOf(tarOf(entries))));
  t.match(await image.readText('/etc/passwd'), /^web:/);
  t.equal(await image.readText('/etc/group'), null);
});

await t.test('the schema refuses sources that do not fit together', async (t) => {
  const { check } = await openImages(t);
  for (const [fields, message] of [
    ['from: a, debian: [b]', /debian: cannot be added/],
    ['build: a, node: b', /needs exactly one/],
    ['pull: a, command: [b]', /write "from" instead of "pull"/],
    ['from: a, workingDirectory: app', /must be an absolute path/],
    ['build: { context: a, dockerfile: b, dockerfileInline: c }', /remove one/],
    ['build: { context: a, arg: b }', /arg/],
    ['build: { context: a, args: { PIN: 1234 } }', /args\.PIN/],
  ] as const)
    await t.rejects(check(`images: [{ name: a, ${fields} }]`), { message }, fields);
});

await t.test(
  'a changed file of the same size gets another date, and an unchanged one keeps it',
  async (t) => {
    const { make, push, write } = await openImages(t);
    const recipe = `images: [{ name: a, from: "${push('1', entries, { config })}", folders: [{ path: /srv, source: site }] }]`;
    const datesWith = async (page: string) => {
      write({ 'site/index.html': page, 'site/logo': 'logo' });
      const { root } = await make(recipe);
      return ['/srv/index.html', '/srv/logo'].map((file) => nodeAt(root, file)?.modifiedAt);
    };
    const [first, second] = [await datesWith('app-aaaa.js'), await datesWith('app-bbbb.js')];
    t.not(first[0], second[0]);
    t.equal(first[1], second[1]);
  },
);
