/**
 * Creates a repository. `restic init` tunes its key so that each later run needs half a second to open it,
 * also while pods are frozen. Without a password, that protects nothing, so such a repository gets a cheap
 * key. The format is in restic's "References: Design".
 */
import { createCipheriv, hash, scryptSync } from 'node:crypto';
import { poly1305 } from '@noble/ciphers/_poly1305.js';
import { randomBytes } from '../../../base/host/random.ts';
import { runRestic } from './run-restic.ts';
import type { Session } from './session.ts';

const cost = { N: 2, r: 1, p: 1 };
/** An irreducible polynomial of degree 53. A random one would only hide the sizes of files. */
const polynomial = '25b468838dcb75';

/** The repository's folder must be empty. */
export async function createRepository(session: Session, password: string): Promise<void> {
  if (password !== '') return void (await runRestic(session, ['init']));
  const [master, salt] = [randomBytes(64), randomBytes(64)];
  const [encrypt, k, r] = partsOf(master).map((part) => part.toString('base64'));
  const data = seal(scryptSync('', salt, 64, cost), { mac: { k, r }, encrypt });
  const key = Buffer.from(
    JSON.stringify({ kdf: 'scrypt', ...cost, salt: salt.toString('base64'), data: data.toString('base64') }),
  );
  await session.smallFiles.write(`keys/${hash('sha256', key)}`, key);
  const config = { version: 2, id: randomBytes(32).toString('hex'), chunker_polynomial: polynomial };
  await session.smallFiles.write('config', seal(master, config));
}

/** The key of AES-256, and the two keys of Poly1305-AES. */
function partsOf(key: Buffer) {
  return [key.subarray(0, 32), key.subarray(32, 48), key.subarray(48)] as const;
}

function seal(key: Buffer, value: object): Buffer {
  const [encrypt, k, r] = partsOf(key);
  const nonce = randomBytes(16);
  const sealed = createCipheriv('aes-256-ctr', encrypt, nonce).update(JSON.stringify(value));
  const pad = createCipheriv('aes-128-ecb', k, null).update(nonce);
  return Buffer.concat([nonce, sealed, poly1305(sealed, Buffer.concat([r, pad]))]);
}
