/**
 * The first sector of a Raspberry Pi 5's `config.txt`, which tells the firmware which slot to start
 * (../formats.md). The rest of the file belongs to the machine's owner. Pure.
 */
import type { Slot } from '../device.ts';
import { sectorBytes } from '../kernel-image.ts';

export interface SlotSelection {
  readonly good: Slot;
  /** The trial of the other slot. */
  readonly trial: Trial | 'failed' | null;
}

export interface Trial {
  /** The other slot starts only when the firmware's counter has this value. */
  readonly bootCount: number;
  /** Begins at 1, and grows when a loss of power interrupts the trial. */
  readonly attempt: number;
}

export function encodeSelection({ good, trial }: SlotSelection): Buffer {
  const lines = ['# Trivet rewrites this part. Add settings only at the end of the file.', '[all]'];
  lines.push(`os_prefix=trivet/${good}/`);
  if (trial === 'failed') lines.push('# trial failed');
  else if (trial !== null) {
    lines.push(`# attempt ${trial.attempt}`, `[boot_count=${trial.bootCount}]`);
    lines.push(`os_prefix=trivet/${good === 'a' ? 'b' : 'a'}/`, '[all]');
  }
  // The padding has several lines, because the firmware limits the length of a line.
  return Buffer.from(`${`${lines.join('\n')}\n`.padEnd(sectorBytes - 1, `${'#'.repeat(70)}\n`)}\n`);
}

/** Null if somebody has edited the sector, so that overwriting it could cut a line or lose a setting. */
export function decodeSelection(file: Buffer): SlotSelection | null {
  const sector = file.subarray(0, sectorBytes);
  const text = sector.toString('latin1');
  const good = /^os_prefix=trivet\/(.)/m.exec(text)?.[1] === 'b' ? 'b' : 'a';
  const match = /^# attempt (\d)\n\[boot_count=(\d+)\]$/m.exec(text);
  const trial = match && { attempt: Number(match[1]), bootCount: Number(match[2]) };
  const selection: SlotSelection = { good, trial: text.includes('# trial failed') ? 'failed' : trial };
  return encodeSelection(selection).equals(sector) ? selection : null;
}
