import t from 'tap';
import { AdminError } from '../admin/client.ts';
import type { SystemStatus } from '../admin/protocol.ts';
import { awaitTrial } from './await-trial.ts';

const system = (version: string, state: string, other: string) =>
  ({ version, state, other: { version: '2', state: other } }) as SystemStatus;
const [installed, onTrial] = [system('1', 'good', 'trial'), system('2', 'trial', 'good')];

/** Null stands for a machine that restarts. */
function follow(answers: (SystemStatus | null)[], limitSeconds = 60) {
  const ask = async () => answers.shift() ?? Promise.reject(new AdminError('unreachable', 'off'));
  return awaitTrial(system('1', 'good', 'empty'), ask, { limitSeconds, pauseMilliseconds: 0 });
}

t.test('awaitTrial waits through the restart, and reports the outcome', async (t) => {
  t.has(await follow([installed, null, onTrial, system('2', 'good', 'good')]), {
    version: '2',
    state: 'good',
  });
  await t.rejects(
    follow([installed, onTrial, null, system('1', 'good', 'failed')]),
    /2 has failed its trial/,
  );
  await t.rejects(follow([null], 0), /has not ended/);
});
