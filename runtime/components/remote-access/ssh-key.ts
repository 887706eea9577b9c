/** Writes an Ed25519 key in the formats of OpenSSH (RFC 8709, and its PROTOCOL.key). Pure. */
import { createPrivateKey } from 'node:crypto';
import { withLength } from '../../base/encoding/ssh-string.ts';

export interface SshKey {
  /** As `ssh-ed25519 AAAA…`. */
  readonly publicKey: string;
  /** The content of a key file without a password. */
  readonly privateKey: string;
}

export const seedBytes = 32;
const type = 'ssh-ed25519';
const pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex');

export function sshKeyOf(seed: Buffer): SshKey {
  const key = createPrivateKey({ key: Buffer.concat([pkcs8Prefix, seed]), format: 'der', type: 'pkcs8' });
  const point = Buffer.from(key.export({ format: 'jwk' }).x ?? '', 'base64url');
  const publicPart = strings(type, point);
  // Two equal numbers show that the key was decrypted correctly. The last string is the comment.
  const secret = Buffer.concat([Buffer.alloc(8), publicPart, strings(Buffer.concat([seed, point]), '')]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7]).subarray(0, -secret.length & 7);
  const file = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    strings('none', 'none', ''),
    Buffer.from([0, 0, 0, 1]),
    strings(publicPart, Buffer.concat([secret, padding])),
  ]);
  const lines = file.toString('base64').replace(/.{1,70}/g, '$&\n');
  return {
    publicKey: `${type} ${publicPart.toString('base64')}`,
    privateKey: `-----BEGIN OPENSSH PRIVATE KEY-----\n${lines}-----END OPENSSH PRIVATE KEY-----\n`,
  };
}

function strings(...values: readonly (string | Buffer)[]): Buffer {
  return Buffer.concat(values.map((value) => withLength(Buffer.from(value))));
}
