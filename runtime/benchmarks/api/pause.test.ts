import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { until } from '../../testing/until.ts';
import { whilePaused } from './pause.ts';

t.test('a process is stopped during the work, and continues even if the work fails', async (t) => {
  const child = spawn('sleep', ['600']);
  t.teardown(() => void child.kill('SIGKILL'));
  const isStopped = (): boolean => /^State:\s+T/m.test(readFileSync(`/proc/${child.pid}/status`, 'utf8'));
  const work = async (): Promise<never> => {
    await until('the process is stopped', async () => isStopped());
    throw new Error('the load has failed');
  };
  await t.rejects(whilePaused([child.pid as number], work), { message: 'the load has failed' });
  t.notOk(isStopped());
});
