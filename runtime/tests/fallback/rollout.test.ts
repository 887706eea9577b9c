/** Gives today's state of a rollout to the decisions of version 0.3.0, from the clone's history. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { noFile } from '../../components/rollout/state.ts';
import { ModelSite } from '../../components/rollout/testing/model-site.ts';

const commit = '4475c1f';
const cwd = path.resolve(import.meta.dirname, '../../..');
const skip =
  spawnSync('git', ['cat-file', '-e', commit], { cwd }).status !== 0 && `the clone lacks ${commit}`;

t.test(
  'a leader with 0.3.0 reads every state, and gives a failed version to no machine',
  { skip },
  async (t) => {
    mkdirSync(path.join(cwd, 'out'), { recursive: true });
    const old = mkdtempSync(path.join(cwd, 'out/released-'));
    t.teardown(() => rmSync(old, { recursive: true }));
    const files = 'runtime/base runtime/machine/updates runtime/components/rollout package.json';
    execFileSync('sh', ['-c', `git archive ${commit} ${files} | tar -xC "$0"`, old], { cwd });
    const released = (file: string) => import(path.join(old, 'runtime/components/rollout', file));
    const [{ readState }, { planRollout }] = [await released('state.ts'), await released('plan-rollout.ts')];
    const index = {
      withdrawn: [],
      versions: [{ name: 'shop', version: '2', file: noFile, share: 1, patches: [] }],
    };
    const site = new ModelSite(3, 'late');
    const oldTurn = () => {
      const machines = site.machines.map((system) => ({
        name: system.name,
        isOnline: true,
        system: { ...system, name: 'shop' },
      }));
      const state = readState(JSON.stringify(site.state));
      return planRollout({ state, index, machines, isHighlyAvailable: true, closedWindow: null, rules: {} })
        .state.turn;
    };
    t.has(oldTurn(), { version: '2' });
    site.offer('2');
    const afterFailure = new Set<unknown>();
    for (let step = 0; step < 120; step += 1) {
      site.step();
      const turn = oldTurn();
      if (site.state.failures.length > 0) afterFailure.add(turn);
    }
    t.strictSame([...afterFailure], [null]);
  },
);
