/** The recovery key as a file: only its operator can open it, and every change is noticed. */
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import { openSealedKey, type Receiver, sealKey } from './sealed-key.ts';

function makeOperator(name: string): Receiver & { readonly privateKey: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    name,
    key: publicKey.export({ format: 'der', type: 'spki' }).toString('base64'),
    privateKey: privateKey.export({ format: 'pem', type: 'pkcs8' }).toString(),
  };
}

const ada = makeOperator('ada');
const bob = makeOperator('bob');
const origin = { machine: 'trivet-7eddd810', volume: '75a4a07d-607d-4f49-9c79-406fcb9c87d2' };
const key = 'cbdefghi-jklnrtuv-cbdefghi-jklnrtuv-cbdefghi-jklnrtuv-cbdefghi-jklnrtuv';

t.test('openSealedKey gives the key to the operator that it was sealed for', async (t) => {
  const text = sealKey(key, ada, origin);
  t.same(openSealedKey(text, ada.privateKey), { kind: 'opened', key, origin });
  t.notMatch(text, /cbdefghi/, 'the file does not contain the key in clear text');
  t.not(sealKey(key, ada, origin), text, 'each call returns a different text');
});

t.test('openSealedKey names the right operator if another one tries to open the file', async (t) => {
  t.same(openSealedKey(sealKey(key, ada, origin), bob.privateKey), {
    kind: 'other',
    operator: 'ada',
    operatorKey: ada.key,
  });
});

t.test('openSealedKey notices every changed field', async (t) => {
  const file = JSON.parse(sealKey(key, ada, origin)) as Record<string, unknown>;
  const other = JSON.parse(sealKey(key, ada, { ...origin, machine: 'other' })) as Record<string, unknown>;
  for (const field of ['machine', 'volume', 'operator', 'ephemeralKey', 'nonce', 'sealed'] as const) {
    const changed = field === 'volume' || field === 'operator' ? 'x' : other[field];
    const opened = openSealedKey(JSON.stringify({ ...file, [field]: changed }), ada.privateKey);
    t.match(opened, { kind: 'damaged', reason: /was changed/ }, field);
  }
  // With a changed operator key, the file is for another operator.
  const renamed = openSealedKey(JSON.stringify({ ...file, operatorKey: bob.key }), ada.privateKey);
  t.equal(renamed.kind, 'other');
  const stolen = openSealedKey(JSON.stringify({ ...file, operatorKey: bob.key }), bob.privateKey);
  t.equal(stolen.kind, 'damaged');
});

t.test('openSealedKey reports random and changed texts as damaged', async (t) => {
  const damaged = (text: string): boolean => openSealedKey(text, ada.privateKey).kind === 'damaged';
  for (const text of ['', 'null', '[]', '{}', '{"format":2}', ' '.repeat(100_000)])
    t.ok(damaged(text), JSON.stringify(text.slice(0, 20)));
  await fc.assert(fc.property(fc.string(), damaged));
  await fc.assert(fc.property(fc.json(), damaged));
  const whole = JSON.parse(sealKey(key, ada, origin)) as Record<string, string>;
  const fields = ['machine', 'volume', 'operator', 'ephemeralKey', 'nonce', 'sealed'];
  await fc.assert(
    fc.property(fc.constantFrom(...fields), fc.oneof(fc.string(), fc.base64String()), (field, value) => {
      fc.pre(whole[field] !== value);
      return damaged(JSON.stringify({ ...whole, [field]: value }));
    }),
  );
});

t.test('openSealedKey reads a file of format 1', async (t) => {
  // `format-1.json` is a saved output of `sealKey`. Later versions must open it, because boot partitions hold
  // files of this format.
  const text = readFileSync(new URL('testing/format-1.json', import.meta.url), 'utf8');
  const golden = JSON.parse(text) as { readonly privateKey: string; readonly file: object };
  t.same(openSealedKey(JSON.stringify(golden.file), golden.privateKey), { kind: 'opened', key, origin });
});
