/**
 * Gives the settings of `unattended.ts` to a card that was written with version 0.3.0 or earlier. The card
 * keeps its own u-boot, which is known to start this board.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { damageObstacle } from '../../machine/updates/boot-loader/decide.ts';
import { readDamage } from '../../machine/updates/boot-loader/observe.ts';
import { removeTemporaryFile, replaceFile } from '../../machine/updates/boot-loader/replace-file.ts';
import { readBootState } from '../../machine/updates/boot-state.ts';
import { type Device, partitionFile } from '../../machine/updates/device.ts';
import type { LastOutcome } from '../../machine/updates/notes.ts';
import { makeUnattended } from '../../machine/updates/u-boot/unattended.ts';

/** Debian's build, which all those versions have. Any other program is the choice of the card's owner. */
const releasedBuild = 'U-Boot 2025.01-3';

/** Returns null if there is nothing to do. */
export async function correctUBoot(device: Device): Promise<LastOutcome | null> {
  const file = path.join(device.paths.bootPartition, 'u-boot.bin');
  if (!existsSync(file) || readBootState(device).running.state !== 'good') return null;
  const program = readFileSync(file);
  const corrected = makeUnattended(program);
  if (corrected?.equals(program)) return null;
  if (corrected === null || !program.includes(releasedBuild))
    return { ok: true, message: "u-boot.bin stays, because it is not Debian's build." };
  const obstacle = damageObstacle(readDamage(partitionFile(device, 'esp')));
  if (obstacle !== null)
    return { ok: false, message: `A byte on the serial port can still stop u-boot. ${obstacle}` };
  await removeTemporaryFile(device, file);
  await replaceFile(device, file, corrected);
  return { ok: true, message: 'u-boot now ignores input, and restarts after a failed boot.' };
}
