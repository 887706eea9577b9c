import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { checkout, version } from '../../base/checkout.ts';
import { planImage } from '../plan/plan.ts';
import { readRecipe } from '../recipe/parse.ts';
import { provideInputs } from './inputs.ts';

const timeout = 900_000;
t.setTimeout(timeout);

t.test('provideInputs pins both hosts, and warns about what a lock file lacks', { timeout }, async (t) => {
  const plan = planImage(await readRecipe(path.join(checkout, 'recipes/cloud-x86_64.yaml')), version);
  const shared = { plan, cache: openCache(), offline: false };
  const { lock } = await provideInputs({ ...shared, lockFile: null, warn: () => {} });
  t.strictSame(
    Object.values(lock.hosts).map(
      ({ compiler }) => compiler.find(({ name }) => name.startsWith('g++'))?.architecture,
    ),
    ['amd64', 'arm64'],
  );
  const lockFile = path.join(t.testdir(), 'lock.json');
  const provide = async (content: object) => {
    writeFileSync(lockFile, JSON.stringify({ ...content, node: '24', kernel: '6' }));
    const warnings: string[] = [];
    const inputs = await provideInputs({ ...shared, lockFile, warn: (text) => warnings.push(text) });
    return { lock: inputs.lock, warnings };
  };
  const again = await provide(lock);
  t.equal(JSON.stringify(again.lock), JSON.stringify(lock), 'a rebuild writes the same lock file');
  t.strictSame(again.warnings, []);

  const { hosts, libraries, dates, ...rest } = lock;
  t.match((await provide({ ...lock, dates: { debian: dates?.debian } })).warnings, [
    /lack Debian's security updates/,
  ]);
  const released = await provide({ ...rest, tools: hosts.x86_64?.tools, toolchain: ['gcc 12'] });
  t.match(released.warnings, [/pins no compiler/]);
  t.strictSame([released.lock.base, released.lock.libraries], [lock.base, libraries]);
});
