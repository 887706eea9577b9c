/** The version that has last used the data outlasts a removal, so that no older program gets that data. */

import * as z from 'zod';
import { readRecordFileOrNull } from '../../base/files/checked-json.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { defineRecord } from '../../base/records/record.ts';
import { compareVersions } from '../../base/version-order.ts';
import { InstallError } from './install-error.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';

export const keptVersionFile = `${installPaths.data}/kept-version`;

/** `name` is that of the package's recipe; null for an executable without one. */
const keptSchema = z.object({ name: z.string().nullable(), version: z.string(), protocol: z.int() });
export type KeptVersion = z.infer<typeof keptSchema>;

export const keptVersionRecord = defineRecord({
  title: 'the version that has last used the data',
  place: { file: 'kept-version' },
  version: 1,
  schema: keptSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function keepVersion(machine: Pick<Machine, 'at'>, kept: KeptVersion): void {
  writeFileDurably(machine.at(keptVersionFile), keptVersionRecord.encode(kept), 0o600);
}

/** Versions of different recipes cannot be compared, but their protocols can. @throws InstallError */
export function requireNotOlder(machine: Pick<Machine, 'at'>, offered: KeptVersion): void {
  const kept = readRecordFileOrNull(machine.at(keptVersionFile), keptVersionRecord);
  if (kept === null) return;
  const isOlder = kept.name === offered.name && compareVersions(offered.version, kept.version) < 0;
  if (!isOlder && offered.protocol >= kept.protocol) return;
  throw new InstallError(
    `The data in ${installPaths.data} belongs to ${kept.name ?? 'Trivet'} ${kept.version}, which is newer than this program. Install that version or a later one. To give the data to the older program, which may damage it, first delete ${keptVersionFile}. Nothing was changed.`,
  );
}
