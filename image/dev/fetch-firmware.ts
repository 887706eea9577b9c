/**
 * Fills the cache with UEFI firmware, because some tests boot their machines in a network without a way out.
 *
 *   node image/dev/fetch-firmware.ts [ARCHITECTURE]
 */
import { architectureNames } from '../base/architecture.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { boardOf } from '../local/qemu/machine/board.ts';
import { fetchFirmware } from '../local/qemu/machine/firmware.ts';

const [only] = process.argv.slice(2);
try {
  for (const name of architectureNames)
    if (!only || name === only) await fetchFirmware(openCache(), boardOf(name));
} catch (error) {
  if (!(error instanceof BuildError)) throw error;
  console.error(`prepare: ${error.message}`);
  process.exitCode = error.exitCode;
}
