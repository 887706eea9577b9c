/** Chooses a slot and counts its tries, by the rules of systemd-boot. Pure. */
import { compareVersions } from '../../base/version-order.ts';
import { entryPattern, maxTries } from './boot-state.ts';
import type { Slot } from './device.ts';

export interface BootEntry {
  /** The kernel image's name, such as `trivet-b+2-1.efi`. */
  readonly name: string;
  readonly version: string;
}

export interface OrderedEntry extends BootEntry {
  readonly slot: Slot;
  /** Null for a good version. */
  readonly triesLeft: number | null;
  /** The name that the file gets when it starts. */
  readonly nextName: string;
}

/** The highest version comes first, and those without tries come last. */
export function orderEntries(entries: readonly BootEntry[]): OrderedEntry[] {
  return entries
    .flatMap((entry) => {
      const [, slot, counter] = entryPattern.exec(entry.name) ?? [];
      if (slot === undefined) return [];
      const triesLeft = counter === undefined ? null : Number(counter);
      const nextName = triesLeft
        ? `trivet-${slot}+${triesLeft - 1}-${maxTries - triesLeft + 1}.efi`
        : entry.name;
      return { ...entry, slot: slot as Slot, triesLeft, nextName };
    })
    .sort(
      (a, b) =>
        Number(a.triesLeft === 0) - Number(b.triesLeft === 0) || compareVersions(b.version, a.version),
    );
}
