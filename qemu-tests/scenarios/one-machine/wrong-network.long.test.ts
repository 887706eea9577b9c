/**
 * A single machine takes a version with a wrong address from its update source, and returns to the old one
 * by itself. The test only watches through the console's channel, which needs no network.
 */
import { once } from 'node:events';
import { connect } from 'node:tls';
import t from 'tap';
import { putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { RolloutAnswer } from '../../../runtime/admin/protocol.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { formingLimitSeconds, readKey, returnLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';
import { openUpdateSource } from '../testing/update-source.ts';
import { countLines } from '../testing/use-up-tries.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

const recipe = 'qemu-tests/scenarios/testing/updating-alone.yaml';
const wrongNetwork = `
network:
  interfaces: [{ name: eth0, dhcp: false, addresses: [192.0.2.11/24], gateway: 192.0.2.1 }]
update: { healthSeconds: 240 }
`;

const lab = stageLab(t, await stageImage(recipe), {});
const source = await openUpdateSource(t, lab.directory);
(await source.prepare(recipe, '9.0.0', wrongNetwork)).release();
const { forwards } = await lab.addGateway(1, source.port);
const [machine] = (await lab.startMachines(1)) as [Machine];
const patiently = (what: string) => ({ what, limitSeconds: returnLimitSeconds, pauseMilliseconds: 3_000 });

t.test('a machine returns from a version that cuts it off', { timeout }, async (t) => {
  await waitForCluster([machine], formingLimitSeconds);
  await putKey(machine, 'before', 'the update');
  await waitUntil(patiently('the API answers over the network'), reachApi);
  await waitUntil(patiently('the update is requested'), () =>
    machine.request('update.rollout', { action: 'now' }),
  );

  await waitForSystem(machine, 'the new version runs', ({ version }) => version === '9.0.0');
  await t.rejects(reachApi(), 'the new version cuts the machine off');

  const system = await waitForSystem(machine, 'the trial has ended', ({ state }) => state === 'good');
  t.has(system, { slot: 'a', other: { version: '9.0.0', failure: { kind: 'noContact', lost: ['source'] } } });
  t.equal(countLines(machine, /9\.0\.0 in slot b is on trial/), 1, 'the machine falls back after one try');
  await t.resolves(waitUntil(patiently('the API answers again'), reachApi), 'the machine is reachable again');
  t.equal(await readKey(machine, 'before'), 'the update');

  const problem = await waitUntil(patiently('the fallback is reported'), async () => {
    const { problems } = (await machine.request('update.rollout', { action: 'status' })) as RolloutAnswer;
    return problems.find((one) => one.includes('9.0.0')) ?? null;
  });
  t.match(problem, /the old one has it again: check the recipe’s network settings/);
});

/** Needs a whole handshake, because the lab's router accepts connections even without the machine. */
async function reachApi(): Promise<true> {
  const socket = connect({ host: '127.0.0.1', port: forwards[0]!.apiPort, rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(20_000) });
    return true;
  } finally {
    socket.destroy();
  }
}
