/**
 * Valid RSA keys and ECDSA signatures that depend only on the seed. Those of Node.js would use OpenSSL's
 * randomness, and would finish on other threads in real time. None of these keys protects anything.
 */
import { checkPrimeSync, createPublicKey, hash, KeyObject, webcrypto as real, verify } from 'node:crypto';
import { generateKeyPairSync, getRandomValues, keyOf, pointOf, randomBytes, randomInt } from './random.ts';

/** The order of P-256. */
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
/** The search for primes is slow, so all RSA keys share this many. */
const primeCount = 4;
const primes: bigint[] = [];

export const webcrypto = {
  getRandomValues,
  subtle: {
    importKey: (format: 'spki' | 'pkcs8', key: ArrayBuffer, algorithm: real.EcKeyImportParams) =>
      real.subtle.importKey(format, key, algorithm, true, [format === 'spki' ? 'verify' : 'sign']),
    exportKey: real.subtle.exportKey.bind(real.subtle),
    digest: async (algorithm: string, data: ArrayBuffer) =>
      new Uint8Array(hash(algorithm, new Uint8Array(data), 'buffer')).buffer,
    generateKey: async (algorithm: real.EcKeyImportParams) => {
      const { privateKey, publicKey } = generateKeyPairSync('ec');
      return {
        privateKey: privateKey.toCryptoKey(algorithm, true, ['sign']),
        publicKey: publicKey.toCryptoKey(algorithm, true, ['verify']),
      };
    },
    sign: async (_algorithm: unknown, key: real.CryptoKey, data: ArrayBuffer) =>
      new Uint8Array(sign(KeyObject.from(key), new Uint8Array(data))).buffer,
    verify: async (_algorithm: unknown, key: real.CryptoKey, signature: ArrayBuffer, data: ArrayBuffer) =>
      verify(
        'sha256',
        new Uint8Array(data),
        { key: KeyObject.from(key), dsaEncoding: 'ieee-p1363' },
        new Uint8Array(signature),
      ),
  },
};

/** ECDSA with SHA-256 (FIPS 186-5, 6.4.1). */
function sign(key: KeyObject, data: Uint8Array): Buffer {
  const secret = numberOf(Buffer.from(key.export({ format: 'jwk' }).d!, 'base64url'));
  const nonce = randomBytes(32);
  const r = numberOf(pointOf(nonce).x) % order;
  const s =
    (inverse(numberOf(nonce), order) * (numberOf(hash('sha256', data, 'buffer')) + r * secret)) % order;
  return Buffer.concat([bytesOf(r, 32), bytesOf(s, 32)]);
}

/** Has the form that `promisify` needs. */
export function generateKeyPair(
  _type: 'rsa',
  _options: unknown,
  done: (error: null, pair: object) => void,
): void {
  for (let candidate = 2n ** 1024n - 1n; primes.length < primeCount; candidate -= 2n)
    if (checkPrimeSync(candidate)) primes.push(candidate);
  const left = [...primes];
  const take = (): bigint => left.splice(randomInt(0, left.length), 1)[0]!;
  const [p, q, e] = [take(), take(), 65_537n];
  const d = inverse(e, (p - 1n) * (q - 1n));
  const numbers = Object.entries({
    n: p * q,
    e,
    d,
    p,
    q,
    dp: d % (p - 1n),
    dq: d % (q - 1n),
    qi: inverse(q, p),
  });
  const privateKey = keyOf(
    { kty: 'RSA' },
    Object.fromEntries(numbers.map(([name, one]) => [name, bytesOf(one, 256)])),
  );
  done(null, { privateKey, publicKey: createPublicKey(privateKey) });
}

/** The extended Euclidean algorithm. */
function inverse(value: bigint, modulus: bigint): bigint {
  let [rest, nextRest, factor, nextFactor] = [modulus, value % modulus, 0n, 1n];
  while (nextRest !== 0n) {
    [factor, nextFactor] = [nextFactor, factor - (rest / nextRest) * nextFactor];
    [rest, nextRest] = [nextRest, rest % nextRest];
  }
  return (factor + modulus) % modulus;
}

function numberOf(bytes: Buffer): bigint {
  return BigInt(`0x${bytes.toString('hex')}`);
}

function bytesOf(value: bigint, length: number): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * length, '0'), 'hex');
}
