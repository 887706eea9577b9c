import t from 'tap';
import { limitRun } from './run-limit.ts';

t.test('limitRun reports a process that runs too long, unless the limit was cancelled', async (t) => {
  const reported: string[] = [];
  const cancel = limitRun(process.pid, 1, () => reported.push('cancelled'));
  cancel();
  await new Promise<void>((resolve) => limitRun(process.pid, 1, resolve));
  t.same(reported, []);
});
