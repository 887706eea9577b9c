import t from 'tap';
import { exactMessages, plainMessages } from './message-table.ts';

const table = {
  Pod: {
    name: 'string 1',
    labels: 'map<string,string> 2',
    owner: 'Owner 3',
    size: 'int64 4',
    ids: 'repeated int32 5',
  },
  Owner: { id: 'uint64 1', data: 'bytes 2' },
} as const;

t.test('plainMessages decodes to plain objects with ordinary numbers and defaults', async (t) => {
  const pods = plainMessages(table).codec('Pod');
  const pod = { name: 'a', labels: { app: 'web', '': 'x' }, owner: { id: 7 }, size: 2 ** 40 };
  const decoded = pods.decode(pods.encode(pod));
  t.same(structuredClone(decoded), {
    ...pod,
    owner: { id: 7, data: Buffer.alloc(0) },
    ids: [],
  });
  t.strictSame(pods.decode(new Uint8Array(0)), { name: '', labels: {}, owner: null, size: 0, ids: [] });
});

t.test('plainMessages writes the bytes that protobuf prescribes for a map', async (t) => {
  const bytes = plainMessages(table)
    .codec('Pod')
    .encode({ labels: { a: 'b' } });
  t.equal(Buffer.from(bytes).toString('hex'), '12060a0161120162');
});

t.test('exactMessages keeps all digits of 64-bit numbers', async (t) => {
  const { codec, fieldsOf } = exactMessages<typeof table, { readonly low: number; readonly high: number }>(
    table,
  );
  const id = { low: -1, high: 0x7fffffff };
  const owner = codec('Owner');
  t.match(owner.decode(owner.encode({ id })).id, id);
  t.same(fieldsOf('Pod').at(-1), { field: 'ids', type: 'int32', isRepeated: true });
});
