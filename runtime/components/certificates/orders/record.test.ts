import t from 'tap';
import { openRecord, readRecord, recordName } from './record.ts';

const id = { server: 'https://acme.example', hosts: ['shop.example'] };

t.test('a record that was written is read again', async (t) => {
  const client = { find: async () => null, create: async (_: unknown, secret: unknown) => secret };
  const record = await openRecord(client as never, id, () => 7);
  await record.change({ signedAt: [5] });
  t.has(record.now(), { signedAt: [5], changedAt: 7 });
});

t.test('a damaged record is not replaced, and the refusal names its Secret', async (t) => {
  const metadata = recordName(id);
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { record: btoa('{"signedAt":1}') } };
  const update = t.captureFn(async () => secret);
  const record = await openRecord({ find: async () => secret, update } as never, id, () => 0);
  t.equal(readRecord(secret), null);
  t.throws(record.now, new RegExp(`kubectl delete secret -n kube-system ${metadata.name}$`));
  await t.rejects(record.change({ isAsked: true }), { code: 'damagedRecord' });
  t.equal(update.calls.length, 0);
});
