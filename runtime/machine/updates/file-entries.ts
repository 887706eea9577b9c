/** Lists what can start from slots in files, as a boot loader would. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { VeritySlot } from '../../base/helper.ts';
import { compareVersions } from '../../base/version-order.ts';
import { entriesDirectory, entryPattern, maxTries } from './boot-state.ts';
import type { DevicePaths, Slot } from './device.ts';
import { isStartable, readImageVersion, readSection } from './kernel-image.ts';
import { verityIn } from './other-slot/find-root.ts';

export interface FileEntry extends OrderedEntry {
  readonly file: string;
  readonly commandLine: string;
  readonly verity: VeritySlot;
}

interface BootEntry {
  /** The kernel image's name, such as `trivet-b+2-1.efi`. */
  readonly name: string;
  readonly version: string;
}

interface OrderedEntry extends BootEntry {
  readonly slot: Slot;
  /** Null for a good version. */
  readonly triesLeft: number | null;
  /** The name that the file gets when it starts. */
  readonly nextName: string;
}

/** The entry to start comes first. Damaged entries are left out. */
export function listFileEntries(paths: DevicePaths): FileEntry[] {
  const directory = entriesDirectory({ paths });
  const entries = readdirSync(directory).flatMap((name) => {
    const file = path.join(directory, name);
    return isStartable(file) ? { name, version: readImageVersion(file) ?? '' } : [];
  });
  return orderEntries(entries).flatMap((entry) => {
    const file = path.join(directory, entry.name);
    try {
      const commandLine = readSection(file, '.cmdline') ?? '';
      return { ...entry, file, commandLine, verity: verityIn({ paths }, entry.slot, commandLine) };
    } catch {
      return [];
    }
  });
}

/**
 * Chooses a slot and counts its tries, by the rules of systemd-boot. Pure. The highest version comes first,
 * and those without tries come last.
 */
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
