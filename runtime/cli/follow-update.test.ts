import t from 'tap';
import { AdminError } from '../admin/client.ts';
import type { RolloutAnswer } from '../admin/protocol.ts';
import { followApplication, followCluster } from './follow-update.ts';

const machine = { name: 'n1', version: '2', state: 'good' };
const usual = { sources: [], paused: false, pin: null, text: '', problems: [], machines: [machine] };
const unproven = { verdicts: [], machines: [{ ...machine, isUnproven: true }] };
const verdict = (outcome: string) => ({ verdicts: [{ origin: 'shop 2', outcome, reason: 'Why.' }] });

/** Returns what the command prints. Null stands for a machine that restarts. */
async function run(follow: typeof followApplication, ...answers: (Partial<RolloutAnswer> | null)[]) {
  const told: string[] = [];
  const ask = async (): Promise<RolloutAnswer> => {
    const next = answers.shift();
    if (next === undefined) throw new Error('the command waits for too long');
    if (next === null) throw new AdminError('unreachable', 'It is off.');
    return { ...usual, ...next };
  };
  await follow({
    name: 'shop',
    version: '2',
    ask,
    tell: (text) => told.push(text),
    limitSeconds: 600,
    pauseMilliseconds: 0,
  });
  return told;
}

t.test('followApplication waits for the verdict, and fails on a bad one', async (t) => {
  const told = await run(followApplication, null, unproven, verdict('trial'), verdict('passed'));
  t.match(told, [/waits for its trial/, /is on trial/, /has passed/]);
  for (const outcome of ['undoing', 'undone', 'stopped', 'postponed'])
    await t.rejects(run(followApplication, verdict(outcome)), /The release of shop 2 .* Why\./);
});

t.test('followApplication does not wait for a verdict that cannot come', async (t) => {
  t.strictSame(await run(followApplication, {}), []);
  t.strictSame(await run(followApplication, { verdicts: [] }), []);
});

t.test('followCluster prints each step once, and reports the end', async (t) => {
  const busy = { offered: '2', text: 'n1 restarts.' };
  t.strictSame(await run(followCluster, busy, null, busy, {}), [
    busy.text,
    'Version 2 runs on 1 of 1 machines.',
  ]);
  const failures = [{ version: '2', node: 'n1', reason: 'Why.' }];
  await t.rejects(run(followCluster, busy, { failures }), /Version 2 failed on n1. Why/);
  await t.rejects(run(followCluster, busy, { offered: '3' }), /replaced or cancelled/);
  const machines = [machine, { ...machine, version: '1' }];
  await t.rejects(run(followCluster, busy, { pin: '1', machines }), /replaced or cancelled/);
});
