/** Runs the guard of disks on files that stand for the kernel's, so it can reset nothing. */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { buildForHost } from './testing/programs.ts';

t.setTimeout(180_000);
const { native } = await buildForHost();
const statOf = (writes: number, waiting: number) =>
  `7 0 56 1 ${writes} 0 800 9 ${waiting} 20 10 0 0 0 0 0 0\n`;

function startGuard(t: Test, role: string, waiting: number, seconds: number) {
  const root = t.testdir({
    proc: {
      drbd: `version: 8.4.11\n 7: cs:Connected ro:${role} ds:UpToDate/UpToDate C r-----\n`,
      'sysrq-trigger': '',
    },
    dev: { kmsg: '' },
    sys: { block: { loop1014: { stat: statOf(100, waiting) }, loop1015: { stat: statOf(5, 0) } } },
  });
  const guard = spawn(native, ['guard-disks', String(seconds), root], { stdio: 'ignore' });
  t.teardown(() => void guard.kill());
  return { root, isReset: () => readFileSync(`${root}/proc/sysrq-trigger`, 'utf8') === 'b' };
}

t.test('only a writer whose disk ends no request is reset', async (t) => {
  t.jobs = 4;
  const hasEnded = Promise.withResolvers<void>();
  const spare = (name: string, role: string, waiting: number, isSlow = false) =>
    t.test(name, async (t) => {
      const { root, isReset } = startGuard(t, role, waiting, 3);
      let writes = 100;
      const work = () =>
        isSlow && writeFileSync(`${root}/sys/block/loop1014/stat`, statOf(++writes, 1), { flag: 'r+' });
      using _working = setInterval(work, 200);
      await hasEnded.promise;
      t.equal(isReset(), false);
    });
  spare('an idle disk', 'Primary/Secondary', 0);
  spare('a slow disk', 'Primary/Secondary', 1, true);
  spare('the other copy, which the writer drops', 'Secondary/Primary', 1);
  t.test('a hanging disk', async (t) => {
    const { root, isReset } = startGuard(t, 'Primary/Secondary', 1, 6);
    await until('it is reset', isReset, 60).finally(hasEnded.resolve);
    t.match(readFileSync(`${root}/dev/kmsg`, 'utf8'), /disk of a replicated volume hangs/);
  });
});
