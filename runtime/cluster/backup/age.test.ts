import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import t from 'tap';
import { decrypting, encrypting } from './age.ts';
import { plainBytes } from './byte-file.ts';

const none = { keys: [], passphrase: '' };

function makeOperator() {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    key: publicKey.export({ format: 'der', type: 'spki' }).toString('base64'),
    pem: String(privateKey.export({ format: 'pem', type: 'pkcs8' })),
  };
}

t.test('decrypting opens a file with the key of an operator or of the site, and no other', async (t) => {
  const [ada, bob, eve] = [makeOperator(), makeOperator(), makeOperator()];
  const site = { name: 'shop', key: randomBytes(32).toString('base64') };
  const plain = randomBytes(70_000);
  await using handle = await open(`${t.testdir()}/file`, 'w+');
  const file = plainBytes(handle);
  const sink = await encrypting(file, { ...none, operators: [ada.key, bob.key], site });
  await sink.append(plain);
  await sink.finish();
  for (const keys of [{ operators: [eve.pem, bob.pem] }, { findSiteKey: async () => site.key }])
    t.strictSame(await (await decrypting(file, { ...none, ...keys })).readAt(9, 70_000), plain.subarray(9));
  await t.rejects(decrypting(file, { ...none, operators: [eve.pem] }), /secret of the cluster shop/);
  const findSiteKey = () => Promise.reject(new Error('no agent'));
  await t.rejects(decrypting(file, { ...none, findSiteKey }), /no agent/);
  await handle.write('x', (await file.readAt(0, 4096)).indexOf('shop'));
  await t.rejects(decrypting(file, { ...none, operators: [ada.pem] }), /damaged or cut off/);
});
