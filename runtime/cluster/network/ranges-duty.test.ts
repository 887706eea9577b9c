import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { type Report, ReportBook, reportSchema } from '../members/reports.ts';
import { memberRecord } from '../members/roster.ts';
import { bytesOf } from '../own-records.ts';
import { RangesDuty } from './ranges-duty.ts';

const ids = ['a', 'b', 'c'].map((letter) => letter.repeat(16) as NodeId);

function reportOf(name: string, networks: readonly string[]): Report {
  return reportSchema.parse({ name, version: '1', port: 7443, appliedIndex: 0, networks });
}

/** Simulates a leader of three members, whose datastore has the roster and the record of the ranges. */
function makeLeader({ services = 0 } = {}) {
  let stored: string | null = null;
  const roster = ids.map((id, index) => ({
    id,
    name: `node-${index + 1}`,
    address: 'x:1',
    version: '1',
    failureDomain: null,
    weight: 0,
    spareOnly: false,
  }));
  const view = {
    get: () => (stored === null ? null : { value: Buffer.from(stored), modifyRevision: 1 }),
    items: () => roster.map((member) => ({ value: bytesOf(memberRecord, member) })),
  };
  const context = {
    identity: { id: ids[0] },
    replica: { machine: { view } },
    settings: { now: { cluster: { expect: 3, network: {} } } },
    store: {
      transact: async ({ success }: { readonly success: readonly { readonly value: Uint8Array }[] }) => {
        stored = Buffer.from(success[0]!.value).toString();
      },
    },
    log: createLog(() => {}),
  } as unknown as MemberContext;
  const book = new ReportBook();
  const duty = new RangesDuty({
    context,
    book,
    ownReport: () => reportOf('node-1', ['192.168.1.0/24']),
    objects: { range: async () => ({ items: Array(services).fill({}) }) as never },
  });
  const hear = (index: number, networks: readonly string[]): void =>
    book.receive(ids[index]!, reportOf(`node-${index + 1}`, networks), 'x:1', performance.now());
  return { duty, hear };
}

t.test('RangesDuty waits for the reports of all members, and then never changes the ranges', async (t) => {
  const { duty, hear } = makeLeader();
  hear(1, []);
  await duty.run();
  t.same(duty.ranges, { pods: null, services: null, isShared: false, problem: '' });
  hear(2, ['10.42.1.0/24']);
  await duty.run();
  const chosen = { pods: '10.43.0.0/16', services: '10.96.0.0/12', isShared: false, problem: '' };
  t.same(duty.ranges, chosen);
  hear(2, ['10.100.0.0/16', '10.43.0.0/24']);
  await duty.run();
  t.same(
    duty.ranges,
    { ...chosen, isShared: true },
    'the ranges stay, although a machine has moved to a network with the same addresses',
  );
  t.match(duty.warnings(), [/^node-3 is connected to the network 10\.43\.0\.0\/24/]);
  hear(2, []);
  await duty.run();
  t.same(
    duty.ranges,
    { ...chosen, isShared: true },
    '`isShared` stays true, because the machine may return to that network',
  );
  t.same(duty.warnings(), []);
});

t.test('RangesDuty keeps the usual range for Services if there are Services', async (t) => {
  const { duty, hear } = makeLeader({ services: 1 });
  await duty.run();
  t.equal(duty.ranges.services, '10.96.0.0/12', 'it is known before the members report');
  hear(1, ['10.100.0.0/16']);
  hear(2, ['10.100.0.0/16']);
  await duty.run();
  t.match(duty.ranges, { services: '10.96.0.0/12', isShared: true });
});
