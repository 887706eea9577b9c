/** Lists what can start from slots in files, as a boot loader would. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { VeritySlot } from '../../base/helper.ts';
import { entriesDirectory } from './boot-state.ts';
import { type OrderedEntry, orderEntries } from './choose-entry.ts';
import type { DevicePaths } from './device.ts';
import { isStartable, readImageVersion, readSection } from './kernel-image.ts';
import { verityIn } from './other-slot/find-root.ts';

export interface FileEntry extends OrderedEntry {
  readonly file: string;
  readonly commandLine: string;
  readonly verity: VeritySlot;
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
