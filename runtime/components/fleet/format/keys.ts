/**
 * The keys of a fleet: Ed25519 for signatures, and P-256 for encryption, as operators have it. Public keys
 * are SPKI in Base64. They are used as raw points, because parsing DER takes longer than opening a report.
 */
import {
  createECDH,
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  type ECDH,
  hash,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import * as z from 'zod';
import { readerPattern } from '../declaration.ts';

const p256Prefix = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d030107034200', 'hex');
const ed25519Prefix = Buffer.from('302e020100300506032b657004220420', 'hex');

export const readerSchema = z.string().regex(readerPattern, 'must be a P-256 public key, as in operator.pub');

/** A key that opens the files that were sealed for `publicKey`. */
export interface ReaderKey {
  readonly publicKey: string;
  readonly exchange: ECDH;
  /** Further keys of the same holder, such as replaced ones. */
  readonly others?: readonly ReaderKey[];
}

/** @param secret the private scalar. Default: a random one. */
export function makeReaderKey(secret?: Uint8Array): ReaderKey {
  const exchange = createECDH('prime256v1');
  if (secret === undefined) exchange.generateKeys();
  else exchange.setPrivateKey(secret);
  return { exchange, publicKey: Buffer.concat([p256Prefix, exchange.getPublicKey()]).toString('base64') };
}

export function secretOf(privateKey: KeyObject): Buffer {
  return Buffer.from(privateKey.export({ format: 'jwk' }).d ?? '', 'base64url');
}

export function deriveReaderKey(seed: Uint8Array): ReaderKey {
  return makeReaderKey(derive(seed, 'reader'));
}

export function deriveSigningKey(seed: Uint8Array): KeyObject {
  const key = Buffer.concat([ed25519Prefix, derive(seed, 'signer')]);
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' });
}

export function sharedKey({ exchange }: ReaderKey, other: string): Buffer {
  return derive(exchange.computeSecret(Buffer.from(other, 'base64').subarray(p256Prefix.length)), 'file');
}

export function verifyingKey(publicKey: string): KeyObject {
  const x = Buffer.from(publicKey, 'base64').subarray(-32).toString('base64url');
  return createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } });
}

/** A short name of a public key. */
export function idOf(publicKey: string): string {
  return hash('sha256', publicKey).slice(0, 16);
}

function derive(secret: Uint8Array, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', createSecretKey(secret), '', `trivet fleet 1 ${purpose}`, 32));
}
