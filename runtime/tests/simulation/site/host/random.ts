/** Randomness from the seed. That includes keys, because a node's ID decides the founder. */
import { createECDH, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { current } from '../world/world.ts';

export const randomFraction = (): number => current().world.random();

export const randomInt = (min: number, limit: number): number =>
  Math.floor(current().world.between(min, limit));

export function getRandomValues<Numbers extends Uint8Array | Uint32Array>(numbers: Numbers): Numbers {
  for (let index = 0; index < numbers.length; index += 1) numbers[index] = randomInt(0, 2 ** 32);
  return numbers;
}

export const randomBytes = (length: number): Buffer => getRandomValues(Buffer.allocUnsafe(length));

export function randomUUID(): string {
  const digits = (): string => randomInt(2 ** 28, 2 ** 30).toString(16);
  return `${digits()}-0000-4000-8000-0000${digits()}`;
}

/** The bytes of PKCS #8 before a raw key (RFC 8410). */
const prefixes = { x25519: '302e020100300506032b656e04220420', ed25519: '302e020100300506032b657004220420' };

export function generateKeyPairSync(type: 'ec' | keyof typeof prefixes) {
  const secret = randomBytes(32);
  const privateKey =
    type === 'ec'
      ? curveKeyOf(secret)
      : createPrivateKey({
          key: Buffer.concat([Buffer.from(prefixes[type], 'hex'), secret]),
          format: 'der',
          type: 'pkcs8',
        });
  return { privateKey, publicKey: createPublicKey(privateKey) };
}

/** Multiplies the generator of P-256. */
export function pointOf(secret: Buffer): { readonly x: Buffer; readonly y: Buffer } {
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(secret);
  const point = curve.getPublicKey();
  return { x: point.subarray(1, 33), y: point.subarray(33) };
}

function curveKeyOf(secret: Buffer): KeyObject {
  return keyOf({ kty: 'EC', crv: 'P-256' }, { ...pointOf(secret), d: secret });
}

export function keyOf(kind: object, numbers: Readonly<Record<string, Buffer>>): KeyObject {
  const encoded = Object.entries(numbers).map(([name, bytes]) => [name, bytes.toString('base64url')]);
  return createPrivateKey({ key: { ...kind, ...Object.fromEntries(encoded) }, format: 'jwk' });
}
