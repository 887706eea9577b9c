import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { numberAt } from '../../api/objects/read-path.ts';
import type { ApiClient } from '../api-client.ts';
import { openLeaseObject } from './lease-object.ts';

/** Leads for a day, and returns the duration that each write has announced. */
async function durationsOfDay(name: string): Promise<number[]> {
  const written: ApiObject[] = [];
  const write = async (_: unknown, object: ApiObject): Promise<ApiObject> => {
    written.push({ ...object, metadata: { ...object.metadata, resourceVersion: String(written.length) } });
    return written.at(-1)!;
  };
  const client = { find: async () => written.at(-1) ?? null, create: write, update: write };
  const clock = fakeClock();
  const ref = { namespace: 'kube-system', name };
  const lease = openLeaseObject({ client: client as unknown as ApiClient, ref, identity: 'a', clock });
  for (let minute = 0; minute < 1_440; minute += 1) {
    await lease.announce();
    await nextTurn();
    await clock.advance(60_000);
  }
  return written.map((object) => numberAt(object, 'spec', 'leaseDurationSeconds'));
}

t.test('announce writes a Lease about once an hour', async (t) => {
  t.equal((await durationsOfDay('trivet-workloads')).length, 29);
});
