/**
 * The keys of images that are built with `--development`. These keys are the same for
 * everybody, so that everybody gets the same bytes from a recipe. They are derived from a public text in this
 * file, so they protect nothing.
 */
import { checkPrimeSync, createHash, createPrivateKey, type KeyObject } from 'node:crypto';
import type { SigningIdentity } from '../../../runtime/machine/updates/boot-loader/signed-data.ts';
import {
  type SignedDocument,
  signDocument,
} from '../../../runtime/machine/updates/source/signed-document.ts';
import { makeCertificate } from './certificate.ts';
import type { EnrolmentName } from './enrolment.ts';
import { type ImageKeys, publicKeyPemOf } from './image-keys.ts';
import { makeRootContent, type SourceKeyName } from './root-documents.ts';
import type { SourceKeys } from './source-keys.ts';

const seed = 'Trivet development keys, version 1: known to everybody, protect nothing';
const validity = { notBefore: new Date('2026-01-01T00:00:00Z'), notAfter: new Date('2066-01-01T00:00:00Z') };
const publicExponent = 65537n;
const primeBytes = 128;
/** Most candidates are divisible by an odd number from 3 to 71. That is quicker to test than primality. */
const smallDivisors = Array.from({ length: 35 }, (_, index) => BigInt(2 * index + 3));
/** The start of a PKCS#8 file with an Ed25519 private key (RFC 8410, section 7). */
const ed25519Prefix = Buffer.from('302e020100300506032b657004220420', 'hex');

let made: Promise<ImageKeys> | undefined;

/** Makes the keys once per process, because that takes a second. */
export function developmentKeys(): Promise<ImageKeys> {
  made ??= makeKeys();
  return made;
}

async function makeKeys(): Promise<ImageKeys> {
  const [PK, KEK, db] = await Promise.all([makeIdentity('PK'), makeIdentity('KEK'), makeIdentity('db')]);
  const filePrivateKey = makeEd25519Key('image');
  return {
    kind: 'development',
    secureBoot: { PK, KEK, db },
    filePrivateKey,
    publicKeyPem: publicKeyPemOf(filePrivateKey),
  };
}

/** Returns the keys of an update source for images without keys of their own. */
export function developmentSource(): SourceKeys {
  const [root, index, image] = [makeEd25519Key('root'), makeEd25519Key('index'), makeEd25519Key('image')];
  const content = makeRootContent(1, { root, index, image });
  return {
    kind: 'development',
    indexKey: index,
    roots: [{ document: signDocument(content, [root]), content }],
  };
}

/** Signs a root document with the development keys too, so that machines with those keys accept it. */
export function endorseAsDevelopment({ signed, signatures }: SignedDocument): SignedDocument {
  const endorsed = signDocument(JSON.parse(signed), [makeEd25519Key('root')]);
  return { signed, signatures: [...signatures, ...endorsed.signatures] };
}

function makeEd25519Key(name: SourceKeyName): KeyObject {
  const secret = createHash('sha256').update(`${seed} ${name}`).digest();
  return createPrivateKey({
    key: Buffer.concat([ed25519Prefix, secret]),
    format: 'der',
    type: 'pkcs8',
  });
}

async function makeIdentity(name: EnrolmentName): Promise<SigningIdentity> {
  const privateKey = makeRsaKey(findPrime(`${name} p`), findPrime(`${name} q`));
  const certificate = await makeCertificate({
    name: `Trivet development ${name} (known to everybody)`,
    privateKey,
    ...validity,
  });
  return { certificate, privateKey };
}

/** Returns the first prime of 1024 bits in a sequence of numbers that is derived from the seed and `name`. */
function findPrime(name: string): bigint {
  for (let counter = 0; ; counter += 1) {
    const candidate = candidateOf(`${seed} ${name} ${counter}`);
    if (smallDivisors.some((divisor) => candidate % divisor === 0n)) continue;
    if ((candidate - 1n) % publicExponent !== 0n && checkPrimeSync(candidate)) return candidate;
  }
}

/**
 * Derives a number of 1024 bits from a text. The number is odd. Its two highest bits are set, so that the
 * product of two such numbers has 2048 bits.
 */
function candidateOf(text: string): bigint {
  const bytes = createHash('shake256', { outputLength: primeBytes }).update(text).digest();
  bytes[0]! |= 0xc0;
  bytes[primeBytes - 1]! |= 1;
  return BigInt(`0x${bytes.toString('hex')}`);
}

function makeRsaKey(p: bigint, q: bigint): KeyObject {
  const d = inverse(publicExponent, (p - 1n) * (q - 1n));
  const parts = {
    n: p * q,
    e: publicExponent,
    d,
    p,
    q,
    dp: d % (p - 1n),
    dq: d % (q - 1n),
    qi: inverse(q, p),
  };
  const key = Object.fromEntries(Object.entries(parts).map(([name, value]) => [name, base64url(value)]));
  return createPrivateKey({ key: { kty: 'RSA', ...key }, format: 'jwk' });
}

/** Returns the modular inverse of `value`: the x for which value * x mod modulus is 1 (extended Euclid). */
function inverse(value: bigint, modulus: bigint): bigint {
  let [remainder, next] = [modulus, value % modulus];
  let [factor, nextFactor] = [0n, 1n];
  while (next !== 0n) {
    const quotient = remainder / next;
    [remainder, next] = [next, remainder - quotient * next];
    [factor, nextFactor] = [nextFactor, factor - quotient * nextFactor];
  }
  return ((factor % modulus) + modulus) % modulus;
}

function base64url(value: bigint): string {
  const hex = value.toString(16);
  return Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').toString('base64url');
}
