/** Creates and changes a fleet's directory. All functions throw `BuildError`. */
import { generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { writeFileDurably } from '../../../runtime/base/files/durable.ts';
import { messageOf } from '../../../runtime/base/message-of.ts';
import type { BucketLocation } from '../../../runtime/components/bucket/bucket.ts';
import { nearestWord } from '../../../runtime/config/did-you-mean.ts';
import { publicKeyOf } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { lockDirectory } from '../../base/process/directory-lock.ts';
import { writePrivate } from '../../builder/signing/key-files.ts';
import { type Fleet, fleetFiles, readFleet, type SiteEntry } from './fleet-directory.ts';

export async function createFleet(directory: string, bucket: BucketLocation): Promise<void> {
  const at = (name: string) => path.join(directory, name);
  const found = Object.values(fleetFiles).map(at).find(existsSync);
  if (found)
    throw new BuildError(
      'keys',
      `${found} exists already, and is never replaced: name another directory with --fleet.`,
    );
  const signer = generateKeyPairSync('ed25519').privateKey;
  const recovery = generateKeyPairSync('ed25519').privateKey;
  const reader = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
  try {
    mkdirSync(at('all'), { recursive: true, mode: 0o700 });
    writeFileSync(at('.gitignore'), '\n*.key\n.trivet-lock\n', { flag: 'a' });
    await writePrivate(at(fleetFiles.fleetKey), signer);
    await writePrivate(at(fleetFiles.recoveryKey), recovery);
    await writePrivate(at(fleetFiles.reportsKey), reader);
  } catch (error) {
    throw new BuildError('directory', `${directory} cannot be written: ${messageOf(error)}.`);
  }
  writeFleet(directory, {
    format: 1,
    bucket,
    fleetKey: publicKeyOf(signer),
    recoveryKey: publicKeyOf(recovery),
    readers: [publicKeyOf(reader)],
    sites: [],
  });
}

/** Keeps other commands from changing the list until the result is disposed of. */
export async function lockFleet(directory: string): Promise<Disposable & { readonly fleet: Fleet }> {
  // A wrong directory must get its message, and no lock file.
  await readFleet(directory);
  const lock = await lockDirectory(directory);
  return { ...lock, fleet: await readFleet(directory) };
}

export function writeFleet(directory: string, fleet: Fleet): void {
  const file = path.join(directory, fleetFiles.list);
  try {
    writeFileDurably(file, `${JSON.stringify(fleet, null, 2)}\n`, 0o644);
  } catch (error) {
    throw new BuildError('directory', `${file} cannot be written: ${messageOf(error)}.`);
  }
}

export function findSite({ sites }: Fleet, name: string): SiteEntry {
  const site = sites.find((one) => one.name === name);
  if (site !== undefined) return site;
  const nearest = nearestWord(
    name,
    sites.map((one) => one.name),
  );
  throw new BuildError(
    'usage',
    `${fleetFiles.list} has no site "${name}"${nearest ? `: did you mean ${nearest}?` : '.'}`,
  );
}
