/** Seeded property tests of the DNS parsers. `dns-packet` is the independent reader and writer. */
import assert from 'node:assert/strict';
import { type Answer, decode, encode } from 'dns-packet';
import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { answerFrom } from './answer-questions.ts';
import type { ClusterNames } from './cluster-names.ts';
import { agedCopy, findTimes } from './upstream.ts';

const ports = [{ name: 'sql', port: 5432 }];
const endpoints = Array.from({ length: 40 }, (_, number) => ({ addresses: [`10.42.1.${number}`] }));
const cluster: ClusterNames = {
  serverAddresses: ['10.96.0.10'],
  service: (key) => ({
    spec: key.endsWith('/out')
      ? { type: 'ExternalName', externalName: 'example.com' }
      : { clusterIP: 'None', ports },
  }),
  slices: () => [{ addressType: 'IPv4', ports, endpoints }],
  hasNamespace: () => true,
  servicesAt: () => ['db/db'],
  isLost: () => false,
  ranges: () => [{ family: 'ip', text: '10.42.0.0', length: 16 }],
};
const answer = answerFrom(cluster, { ask: async () => null });

const label = fc.constantFrom('db', 'OUT', '_sql', '_tcp', '10-42-1-7', '1', '999', '--1', 'x'.repeat(50));
const domain = fc.constantFrom('db.svc.cluster.local', 'pod.cluster.local', '42.10.in-addr.arpa', 'ip6.arpa');
const name = fc.tuple(fc.array(label, { maxLength: 4 }), domain).map((parts) => parts.flat().join('.'));
const type = fc.constantFrom('A', 'AAAA', 'SRV', 'PTR', 'TXT', 'CNAME', 'SOA');
const question = fc
  .tuple(fc.nat(0xffff), fc.record({ name, type }))
  .map(([id, one]) => encode({ id, questions: [one] }));
const records = fc.array(fc.record({ name, type: fc.constant('CNAME' as const), ttl: fc.nat(), data: name }));
const responseOf = (answers: Answer[]): Buffer => encode({ type: 'response', answers });

/** Overwrites some bytes, cuts off the end, and appends others. */
function damaged(messages: fc.Arbitrary<Buffer>): fc.Arbitrary<Buffer> {
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 });
  return fc.tuple(messages, changes, fc.nat(8), fc.uint8Array()).map(([message, all, cut, more]) => {
    const bytes = Buffer.concat([message.subarray(0, message.length - cut), more]);
    for (const [at, byte] of all) bytes[at % bytes.length] = byte;
    return bytes;
  });
}

t.test('a valid question gets a readable answer that repeats it, and fits', async (t) => {
  const property = fc.property(question, fc.boolean(), async (message, isTcp) => {
    const bytes = (await answer(message, isTcp)) as Buffer;
    const [asked, answered] = [decode(message), decode(bytes)];
    assert.deepEqual([answered.id, answered.questions], [asked.id, asked.questions]);
    assert.ok(isTcp || bytes.length <= 512);
  });
  await t.resolves(fc.assert(property, { numRuns: 2_000 }));
});

t.test('a damaged or overlong question gets a small answer, which is never answered itself', async (t) => {
  const overlong = fc
    .nat(3_000)
    .map((count) => encode({ questions: [{ name: 'a.'.repeat(count), type: 'A' }] }));
  const messages = damaged(fc.oneof({ arbitrary: question, weight: 30 }, overlong));
  const property = fc.property(messages, async (message) => {
    const bytes = await answer(message, false);
    return bytes === null || (bytes.length <= 1232 && (await answer(bytes, false)) === null);
  });
  await t.resolves(fc.assert(property, { numRuns: 5_000 }));
});

t.test('agedCopy changes only the TTLs', async (t) => {
  const property = fc.property(records, fc.nat(), (all, seconds) => {
    const message = responseOf(all);
    const aged = responseOf(all.map((record) => ({ ...record, ttl: Math.max(0, record.ttl - seconds) })));
    return agedCopy(message, findTimes(message) ?? [], 0, seconds).equals(aged);
  });
  await t.resolves(fc.assert(property, { numRuns: 1_000 }));
});

t.test('a damaged answer of another server causes no error', async (t) => {
  const alias = encode({ questions: [{ name: 'out.db.svc.cluster.local', type: 'A' }] });
  const property = fc.property(damaged(records.map(responseOf)), async (message) => {
    assert.ok((findTimes(message) ?? []).every((at) => at + 4 <= message.length));
    const bytes = await answerFrom(cluster, { ask: async () => message })(alias, false);
    assert.ok(bytes !== null && bytes.length <= 512);
  });
  await t.resolves(fc.assert(property, { numRuns: 2_000 }));
});
