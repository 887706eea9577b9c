import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { fakeLocks } from '../../kubernetes/controllers/testing/fake-locks.ts';
import { openCluster } from '../../kubernetes/controllers/testing/open-cluster.ts';
import { fakeClock, settle } from '../../testing/fake-clock.ts';
import { electWith, type ReadSettings } from './elect.ts';

const storedAs =
  (enabled: boolean): ReadSettings =>
  async () => ({ settings: [{ key: 'addons.ingress', value: { enabled }, takes: 'now' }] });

/** Returns whether a node that gets the lease begins the work, before it stops the component. */
async function leads(t: Test, name: string, readSettings: ReadSettings): Promise<boolean> {
  const { server } = await openCluster(t);
  const clock = fakeClock();
  const lock = { ...fakeLocks(clock)('a'), isHeld: async () => true };
  const candidate = { identity: 'a', lockOf: () => lock };
  const asked = Promise.withResolvers<void>();
  const elect = electWith({ server, clock, log: createLog(() => {}) }, candidate, () => {
    asked.resolve();
    return readSettings();
  });
  const stop = new AbortController();
  let hasLed = false;
  const lead = (): void => {
    hasLed = true;
    asked.resolve();
  };
  const ended = elect(name, lead, stop.signal);
  await asked.promise;
  await settle();
  stop.abort();
  await ended;
  return hasLed;
}

t.test('a node with outdated settings does not lead an addon that the cluster has disabled', async (t) => {
  t.notOk(await leads(t, 'ingress', storedAs(false)));
  t.ok(await leads(t, 'ingress', storedAs(true)));
  t.ok(await leads(t, 'monitoring', storedAs(false)), 'an addon that only the recipe names');
  t.ok(await leads(t, 'ingress', () => Promise.reject(new Error('no leader'))), 'without an answer');
});
