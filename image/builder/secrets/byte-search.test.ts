import { generateKeyPairSync } from 'node:crypto';
import t from 'tap';
import { fc } from '../../../runtime/testing/fast-check.ts';
import { ByteSearch, minPatternBytes } from './byte-search.ts';
import { findKeyTexts, patternsOfKey } from './patterns.ts';

t.test('ByteSearch finds a pattern at each position, however the stream is cut', async (t) => {
  const bytes = (minLength: number) => fc.uint8Array({ minLength, maxLength: 80, max: 3 }).map(Buffer.from);
  const property = fc.property(
    fc.tuple(bytes(0), bytes(minPatternBytes), bytes(0)),
    fc.integer({ min: 1, max: 100 }),
    fc.boolean(),
    ([before, wanted, after], pieceBytes, isWhole) => {
      const all = Buffer.concat([before, wanted.subarray(isWhole ? 0 : 1), after]);
      const find = new ByteSearch([{ bytes: wanted, label: true }]).openStream();
      let isFound = false;
      for (let at = 0; at < all.length; at += pieceBytes)
        isFound ||= find(all.subarray(at, at + pieceBytes)) ?? false;
      return isFound === all.includes(wanted);
    },
  );
  await t.resolves(fc.assert(property, { numRuns: 3000 }));
});

t.test('patternsOfKey finds a key in other encodings, and not its public half', async (t) => {
  const pairs = [
    ['pkcs8', generateKeyPairSync('ed25519')],
    ['sec1', generateKeyPairSync('ec', { namedCurve: 'P-256' })],
    ['pkcs1', generateKeyPairSync('rsa', { modulusLength: 2048 })],
  ] as const;
  for (const [type, { privateKey, publicKey }] of pairs) {
    const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    const search = new ByteSearch(patternsOfKey(pem).map((bytes) => ({ bytes, label: true })));
    const der = privateKey.export({ type: 'pkcs8', format: 'der' });
    const forms = {
      der,
      otherSyntax: privateKey.export({ type, format: 'pem' }),
      windows: pem.replaceAll('\n', '\r\n'),
      rewrapped: der.toString('base64').replace(/.{50}/g, '$&\n    '),
      json: JSON.stringify({ pem }),
      jwk: JSON.stringify(privateKey.export({ format: 'jwk' })),
      hex: der.toString('hex'),
      ...Object.fromEntries(['', 'a', 'ab'].map((start) => [`base64 ${start}`, btoa(start + pem)])),
    };
    for (const [name, form] of Object.entries(forms)) t.ok(search.find(Buffer.from(form)), `${type} ${name}`);
    t.notOk(search.find(Buffer.from(publicKey.export({ type: 'spki', format: 'pem' }))));
    t.equal(findKeyTexts(forms.json + forms.windows).length, 2);
  }
  t.strictSame(
    findKeyTexts('if (line === "-----BEGIN PRIVATE KEY-----") end = "-----END PRIVATE KEY-----"'),
    [],
  );
});
