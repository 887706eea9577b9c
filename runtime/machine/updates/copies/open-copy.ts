/** The agent's way to the copies of its running slot. */
import path from 'node:path';
import { connect } from '../../../base/host/sockets.ts';
import { packageDirectory } from '../../../base/package-version.ts';
import { readDevice } from '../device.ts';
import type { SlotRequest } from '../repair/serve-slots.ts';
import type { Copy } from './copy-format.ts';
import { readCopies, readCopy } from './running-copies.ts';

/** Returns none on a machine without an image. */
export function ownCopies(): readonly Copy[] {
  try {
    return readCopies(readDevice()).map(({ copy }) => copy);
  } catch {
    return [];
  }
}

/** The bytes end early if the slot cannot be read, or if the service is busy. */
export function openOwnCopy(adminSocket: string, sha256: string, offset: number): AsyncIterable<Uint8Array> {
  // The slots of a package are files, for which there is no service.
  if (packageDirectory !== null) return readCopy(readDevice(), sha256, offset);
  const request: SlotRequest = { action: 'copy', sha256, offset };
  return connect(path.join(path.dirname(adminSocket), 'slots.sock')).end(JSON.stringify(request));
}
