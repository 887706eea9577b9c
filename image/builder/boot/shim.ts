/**
 * Debian's shim is signed by Microsoft. It starts our systemd-boot after the machine's owner has enrolled our
 * certificate with shim's key manager.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../base/architecture.ts';

export interface ShimFile {
  readonly target: string;
  readonly content: Uint8Array;
}

/** shim under the name that firmware starts, and its key manager. */
export function shimFiles(packageTree: string, architecture: Architecture): Promise<readonly ShimFile[]> {
  const { removableMediaPath } = architecture;
  const suffix = path.basename(removableMediaPath).slice('BOOT'.length).toLowerCase();
  const targets = { shim: removableMediaPath, mm: `EFI/BOOT/mm${suffix}` };
  return Promise.all(
    Object.entries(targets).map(async ([name, target]) => ({
      target,
      content: await readFile(path.join(packageTree, `usr/lib/shim/${name}${suffix}.signed`)),
    })),
  );
}
