/** Makes, reads and checks a directory with an operator's keys. */
import { generateKeyPairSync } from 'node:crypto';
import { existsSync } from 'node:fs';
import { lstat, mkdir, open, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { syncDirectory } from '../../../runtime/base/files/durable.ts';
import { operatorPublicFile } from '../../../runtime/cluster/operator/key-directories.ts';
import { provideOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import type { SigningIdentity } from '../../../runtime/machine/updates/boot-loader/signed-data.ts';
import { BuildError } from '../../base/build-error.ts';
import { lockDirectory } from '../../base/process/directory-lock.ts';
import { keepOutOfGit } from '../secrets/keep-out-of-git.ts';
import { makeCertificate } from './certificate.ts';
import { type EnrolmentName, enrolmentNames } from './enrolment.ts';
import { type ImageKeys, publicKeyPemOf } from './image-keys.ts';
import {
  imageKeyFile,
  publicKeyFile,
  readCertificate,
  readPrivateKey,
  readPublicKey,
  writePrivate,
} from './key-files.ts';
import { finishReplacement } from './replace-key.ts';
import { addSharedSecrets, readUpdateKey } from './shared-secrets.ts';
import { addSourceKeys } from './source-keys.ts';

const yearsValid = 30;
/** Certificates are backdated by one day, because a machine's clock can be behind the clock of this host. */
const dayMilliseconds = 24 * 60 * 60 * 1000;

/** @throws BuildError when the directory exists already or cannot be written. */
export async function createKeyDirectory(directory: string, now: Date): Promise<ImageKeys> {
  if (await lstat(directory).catch(() => null)) {
    throw new BuildError(
      'keys',
      `${directory} exists already, and keys are never overwritten, because machines in the field could then no longer be updated. Name another directory with --dir.`,
    );
  }
  const unfinished = `${directory}.${process.pid}`;
  try {
    await mkdir(unfinished, { recursive: true, mode: 0o700 });
    for (const name of enrolmentNames) await createIdentity(unfinished, name, now);
    const { privateKey } = generateKeyPairSync('ed25519');
    await writePrivate(path.join(unfinished, imageKeyFile), privateKey);
    await writeFile(path.join(unfinished, publicKeyFile), publicKeyPemOf(privateKey));
    await addLaterFiles(unfinished);
    keepOutOfGit(unfinished);
    // After a power cut, machines must not have keys that this disk has lost.
    for (const name of await readdir(unfinished)) {
      await using file = await open(path.join(unfinished, name));
      if ((await file.stat()).isFile()) await file.sync();
    }
    await rename(unfinished, directory);
    syncDirectory(path.dirname(directory));
  } catch (cause) {
    await rm(unfinished, { recursive: true, force: true });
    throw new BuildError(
      'keys',
      `The keys could not be written to ${directory}: ${(cause as Error).message}`,
      {
        cause,
      },
    );
  }
  return readKeyDirectory(directory, now);
}

/**
 * Makes the files that a directory of keys never had, and returns their names.
 * @throws BuildError `keys`
 */
export async function completeKeyDirectory(directory: string): Promise<readonly string[]> {
  await readKeyDirectory(directory, new Date());
  using _lock = await lockDirectory(directory);
  const before = await readdir(directory);
  await addLaterFiles(directory);
  return (await readdir(directory)).filter((name) => !before.includes(name));
}

async function addLaterFiles(directory: string): Promise<void> {
  if (!existsSync(path.join(directory, operatorPublicFile))) provideOperatorKey(directory);
  await addSourceKeys(directory);
  await addSharedSecrets(directory);
}

async function createIdentity(directory: string, name: EnrolmentName, now: Date): Promise<void> {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const notBefore = new Date(Math.floor(now.getTime() / 1000) * 1000 - dayMilliseconds);
  const notAfter = new Date(notBefore);
  notAfter.setUTCFullYear(notAfter.getUTCFullYear() + yearsValid);
  const certificate = await makeCertificate({
    name: `Trivet operator ${name}`,
    privateKey,
    notBefore,
    notAfter,
  });
  await writePrivate(path.join(directory, `${name}.key`), privateKey);
  await writeFile(path.join(directory, `${name}.crt`), certificate.toString());
}

/**
 * Reads the keys for signing.
 * @throws BuildError `keys`, which names the file that is missing, unreadable, expired or of the wrong kind,
 *   or the two files that do not belong together.
 */
export async function readKeyDirectory(directory: string, now: Date): Promise<ImageKeys> {
  await finishReplacement(directory);
  const read = (name: EnrolmentName): Promise<SigningIdentity> => readIdentity(directory, name, now);
  const [PK, KEK, db] = [await read('PK'), await read('KEK'), await read('db')];
  const file = path.join(directory, imageKeyFile);
  const filePrivateKey = await readPrivateKey(file, 'ed25519');
  const publicKeyPem = await readPublicKey(path.join(directory, publicKeyFile));
  if (publicKeyPem !== publicKeyPemOf(filePrivateKey)) throw mismatch(file, publicKeyFile);
  const updateKey = await readUpdateKey(directory);
  return { kind: 'operator', secureBoot: { PK, KEK, db }, filePrivateKey, publicKeyPem, updateKey };
}

async function readIdentity(directory: string, name: EnrolmentName, now: Date): Promise<SigningIdentity> {
  const file = path.join(directory, `${name}.key`);
  const privateKey = await readPrivateKey(file, 'rsa');
  const certificateFile = path.join(directory, `${name}.crt`);
  const certificate = await readCertificate(certificateFile);
  if (!certificate.checkPrivateKey(privateKey)) throw mismatch(file, `${name}.crt`);
  if (new Date(certificate.validTo) < now) {
    throw new BuildError(
      'keys',
      `${certificateFile} is valid until ${certificate.validTo} only: make new keys with trivet keys create.`,
    );
  }
  return { certificate, privateKey };
}

function mismatch(file: string, other: string): BuildError {
  return new BuildError('keys', `${file} and ${other} beside it do not belong together: their keys differ.`);
}
