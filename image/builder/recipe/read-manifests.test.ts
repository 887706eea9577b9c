import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import {
  formatList,
  mergeManifests,
} from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { BuildError } from '../../base/build-error.ts';
import { openProject } from '../application/testing/open-project.ts';
import { planImage } from '../plan/plan.ts';
import type { RecipeManifests } from './charts-schema.ts';
import { readManifests as readObjects } from './read-manifests.ts';
import { formatResolvedRecipe } from './resolve.ts';

const map = (name: string, more = ''): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n${more}`;

/** Returns the list for the image. Rejects for a warning too. */
async function readManifests(items: RecipeManifests, directory: string): Promise<string | null> {
  const warn = (text: string): never => {
    throw new BuildError('recipe', text);
  };
  const found = mergeManifests(await readObjects(items, { directory, warn, fault: warn }), warn);
  return found.length === 0 ? null : formatList(found.map(({ object }) => object));
}

interface Written {
  readonly metadata: { readonly name: string };
  readonly data?: unknown;
}

function itemsOf(text: string | null): readonly Written[] {
  return (JSON.parse(text ?? '') as { readonly items: readonly Written[] }).items;
}

t.test('readManifests sorts the objects of all files, whatever their order and format', async (t) => {
  const directory = t.testdir({
    site: {
      '.hidden.yaml': 'kind: [',
      'README.md': '# Notes',
      'b.yaml': `# first\n---\n${map('b')}--- # second\n${map('a')}---\n`,
      deeper: { 'c.json': '{\n\t"apiVersion": "v1",\n\t"kind": "ConfigMap", "metadata": { "name": "c" }\n}' },
    },
    'list.yml': `apiVersion: v1\nkind: List\nitems:\n  - { apiVersion: v1, kind: Secret, metadata: { name: s } }\n`,
  });
  const text = await readManifests(['site', 'list.yml'], directory);
  t.same(
    itemsOf(text).map(({ metadata }) => metadata.name),
    ['a', 'b', 'c', 's'],
  );
  t.equal(await readManifests(['list.yml', 'site/deeper/c.json', 'site/b.yaml'], directory), text);
  t.equal(await readManifests([{ content: text ?? '' }], '/nonexistent'), text);
  t.equal(await readManifests([], directory), null);
});

t.test('readManifests reads UTF-16, octal numbers and merge keys as kubectl does', async (t) => {
  const directory = t.testdir();
  const text = map('a', 'data: { mode: 0644, all: &all { one: 1 }, more: { <<: *all, text: "yes" } }\n');
  writeFileSync(path.join(directory, 'a.yaml'), Buffer.from(`\uFEFF${text}`, 'utf16le'));
  const [object] = itemsOf(await readManifests(['a.yaml'], directory));
  t.same(object?.data, { mode: 420, all: { one: 1 }, more: { one: 1, text: 'yes' } });
});

t.test('readManifests leaves out the fields that the server sets', async (t) => {
  const content = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, uid: x, resourceVersion: "7" }\n`;
  t.same(itemsOf(await readManifests([{ content }], '/'))[0]?.metadata, { name: 'a' });
});

t.test('readManifests reports the faults of all files with their lines', async (t) => {
  const directory = t.testdir({
    'a.yaml': `${map('a')}---\nkind: ConfigMap\nmetadata: {}\n`,
    'b.yaml': `${map('b')}---\n\n${map('b', 'data: {}')}`,
    'c.yaml': `${map('c')}data:\n  a: [\n`,
    'd.yaml': map('d', 'data:\n  answer: yes\n'),
    empty: {},
  });
  const refuses = (name: string, message: RegExp) =>
    t.rejects(readManifests([name], directory), { code: 'recipe', message });
  await refuses('a.yaml', /a\.yaml, line 6: .* lacks apiVersion, metadata\.name/);
  await refuses('b.yaml', /b\.yaml, line 7: ConfigMap b is already in .*b\.yaml, line 1/);
  await refuses('c.yaml', /c\.yaml, line \d: this is not YAML/);
  await refuses('d.yaml', /d\.yaml, line 6: yes can mean a text or true: write "yes" in quotes/);
  await refuses('empty', /manifests: the folder .*empty has no files that end in/);
  await refuses('none.yaml', /manifests: .*none\.yaml cannot be read: there is no such file/);
  await t.rejects(readManifests(['a.yaml', 'd.yaml'], directory), { message: /a\.yaml, .*\n.*d\.yaml/ });
});

t.test('the recipe beside an image contains the manifests of the extended recipe', async (t) => {
  const { write, resolve } = openProject(t);
  write({
    'base/base.yaml': 'name: base\narchitecture: x86_64\ntarget: cloud\nmanifests: [site]\n',
    'base/site/a.yaml': map('a'),
  });
  const resolved = await resolve('extends: base/base.yaml');
  const plan = planImage(resolved, '1.0');
  const written = plan.settings.find((one) => one.path === '/usr/lib/trivet/manifests.json');
  t.match(written, { mode: 0o600, content: /"name":"a"/ });
  const again = planImage(await openProject(t).resolve(formatResolvedRecipe(resolved, plan)), '1.0');
  t.same(again.settings, plan.settings);
});
