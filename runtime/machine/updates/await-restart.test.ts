import t from 'tap';
import type { RestartAnswer } from '../../admin/updates.ts';
import { awaitRestart } from './await-restart.ts';

const wait = { kind: 'wait', text: 'Pods move.' } as const;
const risk = { kind: 'risk', text: 'The cluster would stop.' } as const;

/** The last answer is repeated. */
async function run(answers: readonly (RestartAnswer | null)[], isUnattended = false) {
  let pauses = 0;
  const told: string[] = [];
  const refusal = await awaitRestart({
    isUnattended,
    ask: async () => answers[Math.min(pauses, answers.length - 1)] ?? null,
    pause: async () => {
      pauses += 1;
    },
    tell: (text) => told.push(text),
  });
  return { refusal, pauses, told };
}

t.test(
  'awaitRestart waits for the cluster, also through an election, but not for a broken agent',
  async (t) => {
    t.strictSame(await run([wait, null, wait, { kind: 'now' }]), {
      refusal: null,
      pauses: 3,
      told: [wait.text],
    });
    t.has(await run([null]), { refusal: null, pauses: 0 });
    t.has(await run([wait, null]), { refusal: null, pauses: 13 });
  },
);

t.test('a risk needs an operator’s consent, and delays an update from a disk', async (t) => {
  t.match((await run([wait, risk])).refusal, /would stop.*--force/);
  t.has(await run([risk], true), { refusal: null, pauses: 180 });
  t.equal((await run([{ kind: 'refused', text: 'It has failed.' }], true)).refusal, 'It has failed.');
});
