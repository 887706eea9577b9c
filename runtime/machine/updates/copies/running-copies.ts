/** The copies that this machine can make of its running slot. Only root can read their content. */
import path from 'node:path';
import { readFileSync } from '../../../base/host/files.ts';
import { spentBuffers } from '../../../base/spent-buffers.ts';
import { bootFilesDirectory } from '../boot-state.ts';
import type { Device } from '../device.ts';
import { explainOtherKey, keyFingerprintOf } from '../encryption.ts';
import { runningVersion } from '../running-version.ts';
import { UpdateError } from '../update-error.ts';
import { copiesName, copyBytes, decodeCopies, type OpenedCopy } from './copy-format.ts';

/** Returns none if the slot has no signed heads, or if they are damaged. */
export function readCopies(device: Device): readonly OpenedCopy[] {
  const { version, updateKey } = device.image;
  const fingerprint = updateKey && keyFingerprintOf(updateKey);
  try {
    const file = path.join(bootFilesDirectory(device, device.slot), copiesName);
    return decodeCopies(readFileSync(file, 'utf8')).filter(
      ({ manifest }) =>
        manifest.version === version && explainOtherKey(manifest.encryptedFor, fingerprint) === null,
    );
  } catch {
    return [];
  }
}

/** @throws `UpdateError` `device` if this machine cannot make this copy */
export async function* readCopy(device: Device, sha256: string, offset: number): AsyncGenerator<Buffer> {
  const opened = readCopies(device).find(({ copy }) => copy.sha256 === sha256);
  if (opened === undefined) throw new UpdateError('device', 'This machine does not run that version.');
  const spend = spentBuffers('minor');
  for await (const piece of copyBytes(opened, runningVersion(device), offset)) {
    spend(piece.length);
    yield piece;
  }
}
