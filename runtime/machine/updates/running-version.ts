/**
 * Reads the running version, which is the base that a patch is applied to. The running slot is never written.
 */
import path from 'node:path';
import { open } from '../../base/host/async-files.ts';
import { readFileSync } from '../../base/host/files.ts';
import { bootFilesDirectory, kernelImagesOf } from './boot-state.ts';
import { type Device, partitionFile } from './device.ts';
import type { UpdatePart } from './format.ts';
import { isStartable } from './kernel-image.ts';

export interface RunningVersion {
  readonly version: string;
  /** The root hash that dm-verity uses now. Null if the kernel's command line has none. */
  readonly rootHash: string | null;
  readonly updateKey?: string | undefined;
  /**
   * Reads a range from the part of the running version that has the same kind and name as `part`. Returns
   * fewer than `length` bytes at the end of that part.
   */
  readPart(part: UpdatePart, offset: number, length: number): Promise<Buffer>;
}

export function runningVersion(device: Device): RunningVersion {
  const commandLine = readFileSync(device.paths.kernelCommandLine, 'latin1');
  return {
    version: device.image.version,
    rootHash: /(?:^|\s)roothash=([0-9a-f]{64})(?:\s|$)/.exec(commandLine)?.[1] ?? null,
    updateKey: device.image.updateKey,
    readPart: (part, offset, length) => readRange(fileOf(device, part), offset, length),
  };
}

function fileOf(device: Device, part: UpdatePart): string {
  switch (part.kind) {
    case 'root':
    case 'verity':
      return partitionFile(device, `${part.kind}-${device.slot}`);
    case 'kernel':
      return kernelImagesOf(device, device.slot).find(isStartable) ?? '';
    case 'file':
      return path.join(bootFilesDirectory(device, device.slot), part.path);
  }
}

async function readRange(file: string, offset: number, length: number): Promise<Buffer> {
  await using handle = await open(file);
  const buffer = Buffer.allocUnsafe(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await handle.read(buffer, filled, length - filled, offset + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
}
