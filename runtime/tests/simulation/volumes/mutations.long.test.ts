import { spawnSync } from 'node:child_process';
import t from 'tap';
import { mutations } from './mutations.ts';

t.setTimeout(1_800_000);

for (const [name, patch] of Object.entries(mutations)) {
  const { stdout } = spawnSync(process.execPath, ['--import', '../mutation-hook.ts', 'main.ts'], {
    cwd: import.meta.dirname,
    env: { ...process.env, TRIVET_MUTATION: JSON.stringify([patch]) },
    encoding: 'utf8',
  });
  t.match(stdout, /^FAILED +Seed \d+: /, `${name}: ${stdout.split(': {')[0]}`);
}
