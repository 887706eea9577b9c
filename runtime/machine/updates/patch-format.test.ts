import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import {
  decodeDescription,
  decodePatchHead,
  encodePatchStart,
  isPatch,
  type PatchDescription,
  patchHeadBytes,
} from './patch-format.ts';
import { sha256 } from './testing/update.ts';

const description: PatchDescription = {
  format: 'trivet-patch-1',
  fromVersion: '1.0',
  fromRootHash: 'ab'.repeat(32),
  storedSha256: 'cd'.repeat(32),
  parts: [{ pieces: [{ storedBytes: 7, oldOffset: 4096, oldBytes: 8192 }], isHashTree: false }],
};
const updateStart = Buffer.from('head and manifest');

function decode(bytes: Uint8Array): PatchDescription {
  const head = decodePatchHead(bytes);
  const end = patchHeadBytes + head.descriptionBytes + head.updateStartBytes;
  return decodeDescription(head, bytes.subarray(patchHeadBytes, end));
}

t.test('encodePatchStart writes the documented bytes, and decodeDescription reads them', async (t) => {
  const bytes = Buffer.from(encodePatchStart(description, updateStart));
  const text = `${JSON.stringify(description)}\n`;
  t.ok(isPatch(bytes));
  t.equal(bytes.toString('latin1', 0, 8), 'TRIVETPA');
  t.same([bytes.readUInt32LE(8), bytes.readUInt32LE(12)], [text.length, updateStart.length]);
  t.equal(bytes.toString('hex', 16, 48), sha256(Buffer.from(`${text}${updateStart}`)));
  t.equal(bytes.toString('latin1', 48), `${text}${updateStart}`);
  t.same(decode(bytes), description);
});

t.test('decodeDescription refuses values that would fill the memory', async (t) => {
  const [part] = description.parts;
  const [piece] = part!.pieces;
  for (const change of [{ storedBytes: 2 ** 30 }, { oldBytes: 2 ** 30 }, { oldOffset: -1 }, { more: 1 }]) {
    const parts = [{ ...part!, pieces: [{ ...piece!, ...change }] }];
    t.throws(() => encodePatchStart({ ...description, parts }, updateStart), JSON.stringify(change));
  }
  const bytes = Buffer.from(encodePatchStart(description, updateStart));
  bytes.writeUInt32LE(2 ** 30, 8);
  t.throws(() => decodePatchHead(bytes), { code: 'damaged' });
});

t.test('reading a patch throws only UpdateError, whatever was changed', async (t) => {
  const bytes = encodePatchStart(description, updateStart);
  await fc.assert(
    fc.property(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 }), (at, change) => {
      const damaged = Uint8Array.from(bytes);
      damaged[at]! ^= change;
      try {
        decode(damaged);
        return at < 8;
      } catch (error) {
        return (error as Error).name === 'UpdateError';
      }
    }),
  );
  t.pass();
});
