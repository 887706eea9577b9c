/**
 * Provides u-boot for QEMU's `virt` board, from the same Debian release as the u-boot in the images. With
 * this board, tests run the boot script of a Raspberry Pi's image, because QEMU cannot emulate a Raspberry Pi
 * completely.
 */
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { provideAnyVersion } from '../packages/request.ts';
import { unpackPackages } from '../packages/unpack.ts';
import { hostArchitecture } from './tools.ts';

const packageName = 'u-boot-qemu';

/** Returns the path of the file for QEMU's `-bios`. Fetches it if the cache lacks it. */
export async function provideEmulatedUBoot(cache: Cache): Promise<string> {
  const packages = await provideAnyVersion(cache, {
    architecture: hostArchitecture.debian,
    names: [packageName],
    keeps: (name) => name === packageName,
  });
  return path.join(await unpackPackages(cache, packages), 'usr/lib/u-boot/qemu_arm64/u-boot.bin');
}
