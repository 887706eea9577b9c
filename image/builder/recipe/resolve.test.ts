import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { rootCertificates } from 'node:tls';
import t from 'tap';
import { parse } from 'yaml';
import { planImage } from '../plan/plan.ts';
import { parseRecipe } from './parse.ts';
import { formatResolvedRecipe, resolveRecipe } from './resolve.ts';

const text = `name: edge
architecture: x86_64
target: cloud
keys: my-keys
cluster: { name: lab, secret: 0123456789abcdef }
files:
  - { path: /etc/a, source: a.txt, mode: "0600" }
  - { path: /etc/b, source: b.bin }
`;

t.test(
  'resolveRecipe copies the files into the recipe, which then gives the same plan in any directory',
  async (t) => {
    const directory = t.testdir({ 'a.txt': 'text\n', 'b.bin': Buffer.from([0xff, 0, 0xfe]) });
    const resolved = await resolveRecipe(parseRecipe(text, 'r.yaml'), path.join(directory, 'r.yaml'));
    t.has(resolved.recipe.files, [
      { path: '/etc/a', content: 'text\n', mode: '0600' },
      { path: '/etc/b', base64: '/wD+' },
    ]);
    const written = formatResolvedRecipe(resolved, planImage(resolved, '1.0'));
    t.notMatch(written, 'my-keys', 'the field `keys` is left out');
    const again = await resolveRecipe(parseRecipe(written, 'elsewhere.yaml'), '/nonexistent/elsewhere.yaml');
    const plan = planImage({ ...resolved, recipe: { ...resolved.recipe, version: '1.0' } }, '9');
    t.same(planImage(again, '9'), plan);
  },
);

t.test('resolveRecipe names a source that cannot be read', async (t) => {
  await t.rejects(resolveRecipe(parseRecipe(text, 'r.yaml'), '/nonexistent/r.yaml'), {
    code: 'recipe',
    message: /files: the source of \/etc\/a cannot be read: \/nonexistent\/a\.txt/,
  });
});

t.test('resolveRecipe makes container images independent of other files, except for archives', async (t) => {
  const directory = t.testdir({ 'a.txt': 'text\n', shop: { 'index.json': '' } });
  const digest = `sha256:${'ab'.repeat(32)}`;
  writeFileSync(path.join(directory, 'shop/index.json'), JSON.stringify({ manifests: [{ digest }] }));
  const images = `images:
  - { name: web, debian: [busybox-static], command: [/bin/busybox], files: [{ path: /var/a, source: a.txt }] }
  - { name: shop, archive: ./shop }
`;
  const recipe = parseRecipe(`name: edge\narchitecture: x86_64\ntarget: cloud\n${images}`, 'r.yaml');
  const resolved = await resolveRecipe(recipe, path.join(directory, 'r.yaml'));
  const written = formatResolvedRecipe(resolved, planImage(resolved, '1.0'));
  t.match(parseRecipe(written, 'elsewhere.yaml').recipe.images, [
    { name: 'web', reference: 'trivet.local/web:1', files: [{ path: '/var/a', content: 'text\n' }] },
    { name: 'shop', archive: 'shop', digest },
  ]);
  const other = parseRecipe(written.replace(digest, `sha256:${'cd'.repeat(32)}`), 'r.yaml');
  await t.rejects(resolveRecipe(other, path.join(directory, 'r.yaml')), {
    code: 'recipe',
    message: /images: the archive shop has the digest sha256:abab.*, but the recipe requires sha256:cdcd/,
  });
});

t.test('resolveRecipe puts the CA of a registry into the configuration of the image', async (t) => {
  const ca = rootCertificates[0]!;
  const file = path.join(t.testdir({ 'ca.pem': ca, 'a.txt': 'text', 'b.bin': '' }), 'r.yaml');
  const resolve = (name: string) =>
    resolveRecipe(parseRecipe(`${text}registries: [{ host: a.lan, ca: ${name} }]`, file), file);
  t.same(parse(planImage(await resolve('ca.pem'), '1').configuration).registries, [{ host: 'a.lan', ca }]);
  await t.rejects(resolve('a.txt'), { message: /a\.txt must be a certificate/ });
});

t.test('resolveRecipe records the digest of a driver’s folder, and refuses another folder', async (t) => {
  const file = path.join(
    t.testdir({ drivers: { grabber: { Kbuild: '' } }, grabber: { Kbuild: '' } }),
    'r.yaml',
  );
  const resolve = (recipe: string) => resolveRecipe(parseRecipe(recipe, 'r.yaml'), file);
  const head = 'name: a\narchitecture: x86_64\ntarget: cloud\n';
  const resolved = await resolve(`${head}kernel: { flavour: rt, drivers: [{ source: drivers/grabber }] }`);
  const written = formatResolvedRecipe(resolved, planImage(resolved, '1.0'));
  t.match(parse(written).kernel, { flavour: /^rt$/, drivers: [{ source: /^grabber$/, digest: /^sha256:/ }] });
  await t.resolves(resolve(written));
  writeFileSync(path.join(file, '../grabber/Kbuild'), 'changed');
  await t.rejects(resolve(written), /kernel.drivers: the folder grabber has the digest/);
  await t.rejects(resolve(`${head}kernel: { drivers: [{ source: none }] }`), /none cannot be read/);
});
