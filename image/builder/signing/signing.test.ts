/**
 * Tests keys and signatures. qemu-tests/scenarios/one-machine/secure-boot.long.test.ts shows that firmware
 * accepts them.
 */

import { createPublicKey } from 'node:crypto';
import {
  chmodSync,
  cpSync,
  mkdtempDisposableSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { signatureTypes } from '../../../runtime/machine/updates/boot-loader/secure-boot.ts';
import { requireSigned } from '../../../runtime/machine/updates/other-slot/require-signed.ts';
import { signatureList, writeVariables } from '../../../runtime/machine/updates/testing/firmware.ts';
import { type Architecture, architectureOf } from '../../base/architecture.ts';
import { openCache } from '../../base/cache/cache.ts';
import { attachSignature, splitSignature } from '../../base/formats/pe/signature.ts';
import { openApt, updateLists } from '../packages/apt.ts';
import { fetchPackages } from '../packages/fetch.ts';
import { resolvePackages } from '../packages/resolve.ts';
import { unpackPackages } from '../packages/unpack.ts';
import { toolsFor } from '../tools/provide-tools.ts';
import { hostArchitecture, runTool } from '../tools/tools.ts';
import { readProgramSignature, signatureFits, signProgram } from './authenticode.ts';
import { developmentKeys } from './development-keys.ts';
import { damagedEnrolmentFiles, makeEnrolmentFiles, readEnrolmentFile } from './enrolment.ts';
import { fingerprintOf, isSignedBy, signFile } from './image-keys.ts';
import { createKeyDirectory, readKeyDirectory } from './key-directory.ts';
import { reuseSignatures } from './reuse-signatures.ts';
import { signerOf } from './signer.ts';

t.setTimeout(300_000);
const now = new Date('2026-06-01T12:00:00Z');

t.test('developmentKeys returns the same keys on every machine', async (t) => {
  const { secureBoot, publicKeyPem } = await developmentKeys();
  // Changing these keys would affect all images that anybody has built without keys.
  t.equal(fingerprintOf(publicKeyPem).slice(0, 23), '83:5B:D3:57:25:65:44:02');
  t.equal(fingerprintOf(secureBoot.db.certificate).slice(0, 23), '88:31:28:F3:FB:AB:9C:E5');
  for (const { certificate, privateKey } of Object.values(secureBoot)) {
    t.ok(certificate.verify(certificate.publicKey), 'the certificate is self-signed');
    t.ok(certificate.checkPrivateKey(privateKey));
    t.equal(createPublicKey(privateKey).asymmetricKeyDetails?.modulusLength, 2048);
    t.match(certificate.subject, /known to everybody/);
  }
});

t.test('createKeyDirectory makes keys that readKeyDirectory accepts, and overwrites no keys', async (t) => {
  const directory = path.join(t.testdir(), 'keys');
  const made = await createKeyDirectory(directory, now);
  const mode = (name: string): number => statSync(path.join(directory, name)).mode & 0o777;
  t.equal(mode('.'), 0o700);
  for (const name of ['PK.key', 'KEK.key', 'db.key', 'image.key']) t.equal(mode(name), 0o600, name);
  const read = await readKeyDirectory(directory, now);
  t.equal(read.kind, 'operator');
  t.equal(read.publicKeyPem, made.publicKeyPem);
  t.ok(new Date(read.secureBoot.db.certificate.validTo).getUTCFullYear() >= 2046);
  await t.rejects(createKeyDirectory(directory, now), { code: 'keys', message: /exists already/ });
  t.equal((await readKeyDirectory(directory, now)).publicKeyPem, made.publicKeyPem);
});

t.test('readKeyDirectory says which file is wrong, and why', async (t) => {
  const base = t.testdir();
  await createKeyDirectory(path.join(base, 'good'), now);
  await createKeyDirectory(path.join(base, 'other'), now);
  const at = (name: string): string => path.join(base, 'bad', name);
  const cases: readonly (readonly [what: string, spoil: () => void, message: RegExp])[] = [
    [
      'no directory',
      () => rmSync(at('.'), { recursive: true }),
      /bad\/PK\.key cannot be read: there is no such/,
    ],
    ['a missing key', () => rmSync(at('KEK.key')), /KEK\.key cannot be read: there is no such file/],
    [
      'a text instead of a key',
      () => writeFileSync(at('db.key'), 'hello'),
      /db\.key is not a private key in PEM/,
    ],
    [
      'a text instead of a certificate',
      () => writeFileSync(at('db.crt'), 'hello'),
      /db\.crt is not a certificate in PEM/,
    ],
    [
      'the certificate of another key',
      () => cpSync(path.join(base, 'other/db.crt'), at('db.crt')),
      /db\.key and db\.crt.*not belong/,
    ],
    [
      'another image.pub',
      () => cpSync(path.join(base, 'other/image.pub'), at('image.pub')),
      /image\.key and image\.pub/,
    ],
    ['a renamed key', () => renameSync(at('PK.key'), at('image.key')), /PK\.key cannot be read/],
    [
      'an RSA key as image.key',
      () => cpSync(at('PK.key'), at('image.key')),
      /image\.key holds .* rsa, but must hold ed25519/,
    ],
  ];
  for (const [what, spoil, message] of cases) {
    cpSync(path.join(base, 'good'), at('.'), { recursive: true });
    spoil();
    await t.rejects(readKeyDirectory(at('.'), now), { code: 'keys', message, exitCode: 1 }, what);
    rmSync(at('.'), { recursive: true, force: true });
  }
  const late = new Date('2090-01-01T00:00:00Z');
  await t.rejects(readKeyDirectory(path.join(base, 'good'), late), {
    code: 'keys',
    message: /PK\.crt is valid until/,
  });
});

t.test('readKeyDirectory names a key that it has no permission to read', async (t) => {
  // Root can read every file.
  if (process.geteuid?.() === 0) {
    process.seteuid?.('nobody');
    t.teardown(() => process.seteuid?.(0));
  }
  using temporary = mkdtempDisposableSync(path.join(tmpdir(), 'trivet-'));
  const directory = path.join(temporary.path, 'keys');
  await createKeyDirectory(directory, now);
  chmodSync(path.join(directory, 'db.key'), 0);
  await t.rejects(readKeyDirectory(directory, now), { code: 'keys', message: /not allowed to read/ });
});

t.test('signFile returns raw Ed25519 signatures', async (t) => {
  const keys = await developmentKeys();
  const signature = signFile(keys, Buffer.from('text'));
  t.equal(signature.length, 64);
  t.ok(isSignedBy(keys.publicKeyPem, Buffer.from('text'), signature));
  t.notOk(isSignedBy(keys.publicKeyPem, Buffer.from('Text'), signature));
  t.notOk(isSignedBy(keys.publicKeyPem, Buffer.from('text'), signature.subarray(1)));
});

t.test(
  'makeEnrolmentFiles signs PK and KEK with PK, and db with KEK; damagedEnrolmentFiles finds damage',
  async (t) => {
    const { secureBoot } = await developmentKeys();
    const files = makeEnrolmentFiles(secureBoot);
    t.same(damagedEnrolmentFiles(files), []);
    for (const name of ['PK', 'KEK', 'db'] as const) {
      t.ok(readEnrolmentFile(files[name]).raw.equals(secureBoot[name].certificate.raw));
      const damaged = Uint8Array.from(files[name]);
      damaged[damaged.length - 20]! ^= 1;
      t.ok(damagedEnrolmentFiles({ ...files, [name]: damaged }).includes(name), name);
      t.ok(damagedEnrolmentFiles({ ...files, [name]: damaged.subarray(0, 30) }).includes(name));
    }
    t.equal(
      Buffer.from(files.PK.subarray(0, 8)).toString('hex'),
      'ea07010100000000',
      'the file begins with the date 2026-01-01',
    );
  },
);

/** Debian's systemd-boot for an architecture. */
async function bootLoader(architecture: Architecture): Promise<Buffer> {
  const cache = openCache();
  const apt = await openApt(cache, architecture.debian);
  await updateLists(apt, false);
  const packages = await resolvePackages(apt, cache, ['systemd-boot-efi']);
  await fetchPackages(cache, packages, { offline: false, apt: async () => apt });
  const directory = path.join(await unpackPackages(cache, packages), 'usr/lib/systemd/boot/efi');
  return readFileSync(path.join(directory, architecture.bootLoader));
}

t.test('sbverify accepts what signProgram signs, and reuseSignatures gives the same program', async (t) => {
  const tools = await toolsFor(openCache(), null);
  const keys = await developmentKeys();
  const program = await bootLoader(hostArchitecture);
  const before = Buffer.from(program);
  const signed = signProgram(keys.secureBoot.db, 'the loader', program);
  t.ok(program.equals(before), 'the input is not changed');
  t.same(
    signProgram(keys.secureBoot.db, 'the loader', program),
    signed,
    'signing again gives the same bytes',
  );
  const at = (name: string): string => path.join(t.testdirName, name);
  t.testdir({ 'db.crt': keys.secureBoot.db.certificate.toString() });
  const decide = async (bytes: Uint8Array): Promise<string> => {
    writeFileSync(at('program.efi'), bytes);
    return (await runTool(tools, 'sbverify', ['--cert', at('db.crt'), at('program.efi')])).stdout;
  };
  t.match(await decide(signed), /Signature verification OK/);
  const arm = await bootLoader(architectureOf('arm64'));
  t.match(
    await decide(signProgram(keys.secureBoot.db, 'it', arm)),
    /verification OK/,
    'sbverify also accepts a signed program for arm64',
  );
  t.match(readProgramSignature(signed), { isValid: true });
  t.equal(readProgramSignature(program), null);
  const changed = Uint8Array.from(signed);
  changed[5000]! ^= 1;
  await t.rejects(decide(changed), { message: /Hash doesn't match image/ });
  t.match(readProgramSignature(changed), { isValid: false });
  t.throws(() => signProgram(keys.secureBoot.db, 'the loader', Buffer.alloc(500)), {
    code: 'damaged-input',
    message: /^the loader cannot be signed: it is not a PE executable/,
  });

  const { unsigned, signature } = splitSignature(signed);
  t.ok(signatureFits(signature!, program));
  t.same(attachSignature(unsigned, signature!), signed);
  const own = signerOf(keys);
  const taken = reuseSignatures({
    kind: own.kind,
    publicKeyPem: own.publicKeyPem,
    enrolment: own.enrolment,
    programs: [signed],
    fileSignatures: [own.signFile(Buffer.from('sums'))],
    updateRoot: undefined,
  });
  t.same(
    taken.signProgram('it', program),
    signed,
    'the reused signature gives the same bytes as the first signing',
  );
  t.same(taken.signFile(Buffer.from('sums')), own.signFile(Buffer.from('sums')));
  const other = Uint8Array.from(program);
  other[5000]! ^= 1;
  t.match(readProgramSignature(taken.signProgram('it', other)), { isValid: false });
});

t.test('under Secure Boot, a device reads the other slot only if its kernel image is signed', async (t) => {
  const { db, KEK } = (await developmentKeys()).secureBoot;
  const program = await bootLoader(hostArchitecture);
  const directory = t.testdir();
  const check = (bytes: Uint8Array, state = 1): Promise<void> => {
    writeVariables(directory, {
      state: Uint8Array.of(state),
      db: signatureList(signatureTypes.certificate, db.certificate.raw),
    });
    writeFileSync(path.join(directory, 'kernel.efi'), bytes);
    return requireSigned(path.join(directory, 'kernel.efi'), directory);
  };
  const signed = signProgram(db, 'it', program);
  await t.resolves(requireSigned('unread', directory), 'firmware without variables has no Secure Boot');
  await t.resolves(check(signed));
  await t.resolves(check(program, 0));
  for (const refused of [program, signed.with(5000, signed[5000]! ^ 1), signProgram(KEK, 'it', program)])
    await t.rejects(check(refused), { message: /Secure Boot does not accept/ });
});
