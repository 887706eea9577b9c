/** Promise 1 for the datastore. The application's database checks its volume by itself. */
import { anyMachine, insist } from '../history/operator.ts';
import type { Site } from '../models/site.ts';

const prefix = 'visitor/';
/** `trivet recover` may lose the writes that had not reached its machine, which was online. */
const maxLagMilliseconds = 10_000;

/** Writes through random machines from now on. The returned function checks all acknowledged writes. */
export function keepWriting(site: Site): () => Promise<void> {
  const { world, journal } = site;
  const acknowledged = new Map<string, number>();
  let count = 0;
  void site.every(site.plan.hasApplication ? 8 : 2, async () => {
    const key = `${prefix}${++count}`;
    const answer = await anyMachine(site)
      .ask('kv.put', { key, value: key })
      .catch(() => null);
    if (answer !== null) acknowledged.set(key, world.now);
  });
  site.on('recovery', () => {
    for (const [key, at] of acknowledged) if (world.now - at < maxLagMilliseconds) acknowledged.delete(key);
  });
  return async () => {
    for (const machine of site.machines) {
      const expected = [...acknowledged.keys()];
      const { items } = await insist(site, () => machine.ask('kv.get', { key: prefix, prefix: true }));
      const lost = expected.find((key) => !items.some(({ value }) => value === key));
      if (lost !== undefined)
        journal.fail('1: acknowledged writes survive', `${machine.name} lacks the key ${lost}`);
    }
  };
}
