import t from 'tap';
import { ByteReader, ByteWriter } from '../base/encoding/bytes.ts';
import { readLive, readPage, readPageQuery, writeLive, writePage, writePageQuery } from './port-codec.ts';
import type { CorePage, CorePageQuery, LiveChanges } from './store-core.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const item = {
  key: bytes('k'),
  value: bytes('v'),
  createRevision: 1,
  modifyRevision: 2,
  version: 3,
  lease: 4,
};
const plain = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_, member) =>
      member?.type === 'Buffer'
        ? Buffer.from(member.data).toString()
        : member instanceof Uint8Array
          ? Buffer.from(member).toString()
          : member,
    ),
  );

/** Writes the value and reads it again. Throws if the reader leaves bytes unread. */
function copy<Value>(
  value: Value,
  write: (to: ByteWriter, value: Value) => void,
  read: (from: ByteReader) => Value,
): Value {
  const writer = new ByteWriter();
  write(writer, value);
  const reader = new ByteReader(writer.finish());
  const result = read(reader);
  reader.end();
  return result;
}

t.test('queries, pages and live changes are unchanged after encoding and decoding', async (t) => {
  for (const end of [undefined, bytes('z')]) {
    const query: CorePageQuery = {
      key: bytes('k'),
      end,
      revision: 7,
      maxItems: 9,
      keysOnly: true,
      serializable: false,
      withoutLeader: true,
      count: true,
    };
    t.same(plain(copy(query, writePageQuery, readPageQuery)), plain(query));
  }
  const pages: CorePage[] = [
    { kind: 'page', revision: 5, readAt: 4, items: [item, item], next: bytes('n'), count: 12 },
    { kind: 'page', revision: 5, readAt: 4, items: [], next: null },
    { kind: 'compacted', oldest: 8 },
    { kind: 'future', revision: 8 },
  ];
  for (const page of pages) t.same(plain(copy(page, writePage, readPage)), plain(page));
  const live: LiveChanges = {
    since: 1,
    through: 3,
    gap: false,
    changes: [
      { ...item, type: 'put' },
      { ...item, type: 'delete', previous: null },
      { ...item, type: 'put', previous: item },
    ],
  };
  t.same(plain(copy(live, writeLive, readLive)), plain(live));
});
