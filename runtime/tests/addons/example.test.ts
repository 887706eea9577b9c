/** Adds the addon of `docs/changing.md` to a copy of the runtime, compiles it, and uses it on a real node. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { trivetFrom } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeNodes } from '../integration/testing/test-cluster.ts';

const checkout = path.resolve(import.meta.dirname, '../../..');
const timeout = 600_000;
t.setTimeout(timeout);

/** Returns the paths of the example's files. */
function addExample(copy: string): readonly string[] {
  const page = readFileSync(`${checkout}/docs/changing.md`, 'utf8');
  const files = [...page.matchAll(/^```ts\n\/\/ (runtime\S+)\n(.*?)^```/gms)];
  mkdirSync(`${copy}/runtime/components/greeter`);
  for (const [, file, text] of files) writeFileSync(`${copy}/${file}`, text!);
  const list = `${copy}/runtime/components/list.ts`;
  const entry = "import { greeter } from './greeter/declaration.ts';\n$&greeter,";
  writeFileSync(list, readFileSync(list, 'utf8').replace('const all = [', entry));
  return files.map(([, file]) => file!);
}

t.test('the example of an addon needs only its folder and the list', { timeout }, async (t) => {
  const copy = mkdtempSync(`${tmpdir()}/trivet-example-`);
  const filter = (file: string) => !/\.test\.ts$|\/(tests|testing)$/.test(file);
  for (const name of ['runtime', 'package.json'])
    cpSync(`${checkout}/${name}`, `${copy}/${name}`, { recursive: true, filter });
  symlinkSync(`${checkout}/node_modules`, `${copy}/node_modules`);
  const files = addExample(copy);
  t.strictSame(new Set(files.map(path.dirname)), new Set(['runtime/components/greeter']));

  const project = {
    extends: `${checkout}/tsconfig.json`,
    include: ['runtime'],
    exclude: ['**/dashboard/page'],
  };
  writeFileSync(`${copy}/tsconfig.json`, JSON.stringify(project));
  const compiled = spawnSync(`${checkout}/node_modules/.bin/tsc`, ['-p', copy], { encoding: 'utf8' });
  t.has(compiled, { status: 0, stdout: '' });

  const [program, main] = [`${copy}/trivet`, `${copy}/runtime/main.ts`];
  writeFileSync(program, `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@"`, { mode: 0o755 });
  const more = { node: { containers: 'off', name: 'one' } };
  const node = (await makeNodes(t, { size: 1, expect: 1, api: true, more, programOf: () => program }))[0]!;
  t.teardown(() => rmSync(copy, { recursive: true }));
  node.start();
  await until('the API serves', () => node.request('support.report', { part: 'nodes' }), 120);
  const trivet = (...words: string[]) => trivetFrom(main).output([...words, '--socket', node.socket]);
  const untilStored = (text: string) =>
    until(
      `${text} is stored`,
      async () => (await node.get('/registry/configmaps/kube-system/greetings'))?.includes(text),
      60,
    );

  t.match(await trivet('enable', '--help'), /greeter +Greet each node/);
  await t.rejects(node.request('greeter.greet', { name: 'Ada' }), /"greeter" is not enabled/);
  await trivet('enable', 'greeter');
  await untilStored('Hello, one.');
  await trivet('enable', 'greeter', '--set', 'word=Ahoy');
  await untilStored('Ahoy, one.');
  t.equal(await node.request('greeter.greet', { name: 'Ada' }), 'Ahoy, Ada.');
  await t.rejects(node.request('greeter.greet', {}), /name: /);
  await node.request('settings', { action: 'merge', key: 'addons.greeter', value: { word: '' } });
  await until(
    'the problem is shown',
    async () => /The greeting has no word/.test(await trivet('addons')),
    60,
  );
});
