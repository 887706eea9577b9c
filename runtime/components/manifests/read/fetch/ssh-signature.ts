/** Verifies the signatures of `ssh-keygen -Y sign`, which Git uses too (OpenSSH's PROTOCOL.sshsig). Pure. */
import { createHash, createPublicKey, verify } from 'node:crypto';
import { withLength } from '../../../../base/encoding/ssh-string.ts';
import { SourceError } from './source-error.ts';

export interface SignedData {
  /** Names the signed data in error messages, such as "The commit 1234". */
  readonly title: string;
  readonly data: Uint8Array;
  /** The armored signature, which starts with "-----BEGIN SSH SIGNATURE-----". */
  readonly signature: string;
  /** The purpose for which the signature was made. A signature for another purpose is refused. */
  readonly namespace: string;
}

const magic = Buffer.from('SSHSIG');
const armor = /-----BEGIN SSH SIGNATURE-----([A-Za-z0-9+/=\s]+)-----END SSH SIGNATURE-----/;

/**
 * @param signers the lines of public key files
 * @throws SourceError unless one of the signers has signed the data
 */
export function requireSignature(signed: SignedData, signers: readonly string[]): void {
  const { title, data, signature } = signed;
  const blob = Buffer.from(armor.exec(signature)?.[1] ?? '', 'base64');
  // The magic is followed by a version of four bytes.
  const [key, namespace, reserved, hash, proof] = fieldsOf(blob.subarray(magic.length + 4));
  if (!key || !namespace || !reserved || !hash || !proof || !/^sha(256|512)$/.test(hash.toString()))
    throw new SourceError(`${title} has no SSH signature: sign it with an SSH key that is in "signers".`);
  if (!signers.some((line) => Buffer.from(line.split(' ')[1] ?? '', 'base64').equals(key)))
    throw new SourceError(
      `${title} is signed by the key ${fingerprintOf(key)}, which is not in "signers": sign it with a listed key, or add this one.`,
    );
  if (namespace.toString() !== signed.namespace)
    throw new SourceError(`${title} is signed for another purpose: sign it with "-n ${signed.namespace}".`);
  const digest = createHash(hash.toString()).update(data).digest();
  const message = Buffer.concat([magic, ...[namespace, reserved, hash, digest].map(withLength)]);
  if (!isValid(key, message, proof))
    throw new SourceError(`${title} does not match its signature: sign it again, and upload everything.`);
}

/** Returns the fingerprint that `ssh-keygen -l` prints. */
function fingerprintOf(key: Buffer): string {
  return `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;
}

const none = Buffer.alloc(0);

/** RFC 8709, 5656 and 8332 describe the keys and signatures. */
function isValid(key: Buffer, message: Buffer, proof: Buffer): boolean {
  const [type, first = none, second = none] = fieldsOf(key);
  const [algorithm, signature = none] = fieldsOf(proof);
  const text = (bytes: Buffer): string => bytes.toString('base64url');
  switch (`${type} ${algorithm}`) {
    case 'ssh-ed25519 ssh-ed25519':
      return matches(null, message, { kty: 'OKP', crv: 'Ed25519', x: text(first) }, signature);
    case 'ecdsa-sha2-nistp256 ecdsa-sha2-nistp256': {
      const point = { x: text(second.subarray(1, 33)), y: text(second.subarray(33)) };
      const numbers = fieldsOf(signature).map((one) => Buffer.concat([Buffer.alloc(32), one]).subarray(-32));
      return matches('sha256', message, { kty: 'EC', crv: 'P-256', ...point }, Buffer.concat(numbers));
    }
    case 'ssh-rsa rsa-sha2-256':
    case 'ssh-rsa rsa-sha2-512': {
      const hash = `sha${String(algorithm).slice(-3)}`;
      return matches(hash, message, { kty: 'RSA', e: text(first), n: text(second) }, signature);
    }
    default:
      return false;
  }
}

function matches(
  hash: string | null,
  message: Buffer,
  jwk: Record<string, string>,
  signature: Buffer,
): boolean {
  try {
    const key = createPublicKey({ key: jwk, format: 'jwk' });
    return verify(hash, message, { key, dsaEncoding: 'ieee-p1363' }, signature);
  } catch {
    return false;
  }
}

/** The largest number of fields in a key or signature. `fieldsOf` ignores further fields. */
const maxFields = 5;

/** Splits bytes into SSH strings: a length of four bytes, then the content. Leaves out a truncated string. */
function fieldsOf(bytes: Buffer): readonly Buffer[] {
  const fields: Buffer[] = [];
  for (let at = 0; at + 4 <= bytes.length && fields.length < maxFields;) {
    const end = at + 4 + bytes.readUInt32BE(at);
    if (end <= bytes.length) fields.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return fields;
}
