/** Keeps commands quick and agents small, with counts that do not depend on the host's speed. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { bundleCommands } from '../../../image/launch/bundle-commands.ts';
import { provideAgent } from '../../../image/local/up/agent-bundles.ts';
import { unitEnvironment } from '../../../image/local/up/agent-environment.ts';
import { trivetFrom } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeNodes } from './testing/test-cluster.ts';

/** About a fifth above today's figures. */
const budgets = {
  command: { codeBytes: 160_000, heapBytes: 7e6 },
  main: { codeBytes: 4_100_000, heapBytes: 41e6 },
  core: { codeBytes: 1_200_000, heapBytes: 25e6 },
};
const reporter = `--require=${path.join(import.meta.dirname, 'testing/report-footprint.cjs')}`;

interface Footprint {
  readonly files: readonly (readonly [name: string, bytes: number])[];
  readonly builtins: readonly string[];
  readonly heapBytes: number;
  readonly limitBytes: number;
}

function read(directory: string, thread: string): Footprint {
  return JSON.parse(readFileSync(path.join(directory, `${thread}.json`), 'utf8'));
}

function checkBudget(t: Test, name: keyof typeof budgets, { files, heapBytes }: Footprint): void {
  const used = { codeBytes: files.reduce((sum, [, bytes]) => sum + bytes, 0), heapBytes };
  const advice = {
    remedy:
      'Load rarely used code with import(), and build tables and schemas at their first use. Import zod as "* as z". Raise the budget only for what every start needs.',
    largest: files
      .toSorted((a, b) => b[1] - a[1])
      .slice(0, 15)
      .map(String),
  };
  for (const figure of ['codeBytes', 'heapBytes'] as const) {
    const budget = budgets[name][figure];
    t.ok(
      used[figure] > 0 && used[figure] <= budget,
      `${name}: ${used[figure]} of ${budget} ${figure}`,
      advice,
    );
  }
  t.strictSame(
    files.filter(([file]) => /^(grpc|x509|metrics|mail|re2|protobuf)\.cjs$/.test(file)),
    [],
    `${name} loads no large library: import it with "* as NAME", and use it only inside functions`,
  );
}

t.setTimeout(600_000);

t.test('the commands of the npm package load little, and find their files', async (t) => {
  const cwd = t.testdir({});
  await bundleCommands(cwd);
  const env = { PATH: process.env.PATH, HOME: cwd, TRIVET_TEST_FOOTPRINT: cwd };
  const trivet = trivetFrom('main.cjs', [reporter]).with({ cwd, env }).output;
  t.match(await trivet('status --help'), /trivet status/);
  const footprint = read(cwd, 'main');
  checkBudget(t, 'command', footprint);
  t.strictSame(
    footprint.builtins.filter((name) => ['crypto', 'tls', 'http', 'child_process'].includes(name)),
    [],
    'help loads no slow module of Node: use import() in the command’s run()',
  );
  t.match(await trivet('--version'), /^trivet \d.*sqlite/is);
  await trivet('recipe new kitchen --extends cloud-x86_64');
  t.match(readFileSync(path.join(cwd, 'kitchen.yaml'), 'utf8'), /extends: cloud-x86_64/);
});

t.test('the threads of an idle agent stay within their budgets', async (t) => {
  const directory = t.testdir({});
  const bundle = process.env.TRIVET_TEST_PROGRAM ?? path.join(await provideAgent(openCache()), 'trivet.cjs');
  const program = path.join(directory, 'trivet');
  writeFileSync(program, `#!/bin/sh\nexec '${process.execPath}' '${reporter}' '${bundle}' "$@"`, {
    mode: 0o755,
  });
  // A compile cache would add the code of functions that ran in other tests.
  const environment = {
    ...unitEnvironment(),
    NODE_DISABLE_COMPILE_CACHE: '1',
    TRIVET_TEST_FOOTPRINT: directory,
  };
  const more = { node: { containers: 'off' } };
  const node = (
    await makeNodes(t, { size: 1, expect: 1, api: true, more, environment, programOf: () => program })
  )[0]!;
  node.start();
  await until('the API has its certificate', async () => node.output.includes('API has a certificate'));
  await until('most default objects are written', async () => (await node.status()).revision > 130);
  process.kill(node.pid!, 'SIGUSR2');
  const unusedIn = (texts: readonly string[]) =>
    ['Code for your support', 'This page can only be read', 'needsLostMachine'].filter((mark) =>
      texts.some((text) => text.includes(mark)),
    );
  const all = globSync(`${path.dirname(bundle)}/*.cjs`).map((file) => readFileSync(file, 'utf8'));
  t.equal(unusedIn(all).length, 3, 'the bundle has these texts');
  for (const thread of ['main', 'core'] as const) {
    const footprint = await until(`the ${thread} thread reports`, async () => read(directory, thread));
    checkBudget(t, thread, footprint);
    const loaded = footprint.files.map(([file]) =>
      readFileSync(path.join(path.dirname(bundle), file), 'utf8'),
    );
    t.same(unusedIn(loaded), [], 'neither the status page nor its facts are loaded while nobody asks');
    t.equal(footprint.limitBytes, 2024 * 2 ** 20, 'the limits of trivet.service apply');
  }
});
