/**
 * Provides the UEFI firmware of virtual machines. It is Debian's, from the builder's cache, because each
 * distribution builds and names its own differently.
 */

import { existsSync, globSync, readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import path from 'node:path';
import * as z from 'zod';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type Cache, cached, cacheKey, openCache } from '../../../base/cache/cache.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import { extractDeb } from '../../../builder/packages/archives/deb.ts';
import { packageFile } from '../../../builder/packages/fetch.ts';
import { release } from '../../../builder/packages/mirrors/release.ts';
import { provideAnyVersion } from '../../../builder/packages/request.ts';
import { unpackPackages } from '../../../builder/packages/unpack.ts';
import { hostArchitecture } from '../../../builder/tools/tools.ts';
import type { Board, Firmware } from './board.ts';
import { MachineError } from './machine-error.ts';

const provided = new Map<Board, Promise<Firmware>>();

const flash = z.object({ filename: z.string().refine(existsSync), format: z.literal('raw') });
const descriptor = z.object({
  'interface-types': z.array(z.string()).refine((types) => types.includes('uefi')),
  mapping: z.object({ executable: flash, 'nvram-template': flash }),
  targets: z.array(z.object({ architecture: z.string() })),
  features: z.array(z.string().refine((name) => name !== 'requires-smm' && name !== 'enrolled-keys')),
});

/** A computer that reaches no mirror uses its own firmware, if it has one. Rejects with `MachineError`. */
export function provideFirmware(board: Board): Promise<Firmware> {
  const firmware =
    provided.get(board) ??
    fetchFirmware(openCache(), board).catch((cause: unknown) => {
      const ofHost = findHostFirmware(board);
      if (ofHost !== null) return ofHost;
      if (!(cause instanceof BuildError)) throw cause;
      throw new MachineError(
        'missingProgram',
        `The UEFI firmware (Debian’s package ${board.firmwarePackage}) cannot be fetched. Name a mirror in TRIVET_MIRROR, or install your distribution’s UEFI firmware for QEMU.\n${cause.message}`,
        { cause },
      );
    });
  provided.set(board, firmware);
  return firmware;
}

export async function fetchFirmware(cache: Cache, board: Board): Promise<Firmware> {
  const { firmwarePackage, firmwareFiles } = board;
  const files = Object.entries(firmwareFiles);
  const directory = await cached(cache, 'uefi', cacheKey([release, files]), async (output) => {
    const packages = await providePackage(cache, firmwarePackage);
    await using tree = await temporaryDirectory(cache, 'packaging');
    for (const item of packages) await extractDeb(packageFile(cache, item), tree.directory);
    for (const [name, file] of files)
      await copyFile(path.join(tree.directory, file), path.join(output, name));
  });
  return {
    ...firmwareFiles,
    ...Object.fromEntries(files.map(([name]) => [name, path.join(directory, name)])),
  };
}

/** Returns the first firmware that starts unsigned images. */
export function findHostFirmware(board: Board, searchPath = process.env.PATH ?? ''): Firmware | null {
  for (const directory of searchPath.split(path.delimiter)) {
    if (!existsSync(path.join(directory, board.program))) continue;
    const cwd = path.join(directory, '../share/qemu/firmware');
    for (const name of globSync('*.json', { cwd }).sort()) {
      const found = orNull(() => descriptor.parse(JSON.parse(readFileSync(path.join(cwd, name), 'utf8'))));
      if (found?.targets.some(({ architecture }) => board.program === `qemu-system-${architecture}`))
        return {
          code: found.mapping.executable.filename,
          variables: found.mapping['nvram-template'].filename,
        };
    }
  }
  return null;
}

/**
 * Returns u-boot for QEMU's `-bios`, from the same Debian release as the u-boot in the images. It runs the
 * boot script of a Raspberry Pi on the board `virt`, because QEMU cannot emulate a Raspberry Pi completely.
 */
export async function provideEmulatedUBoot(cache: Cache): Promise<string> {
  const packages = await providePackage(cache, 'u-boot-qemu');
  return path.join(await unpackPackages(cache, packages), 'usr/lib/u-boot/qemu_arm64/u-boot.bin');
}

/** Leaves out the package's dependencies. */
function providePackage(cache: Cache, name: string) {
  const keeps = (other: string): boolean => other === name;
  return provideAnyVersion(cache, { architecture: hostArchitecture.debian, names: [name], keeps });
}
