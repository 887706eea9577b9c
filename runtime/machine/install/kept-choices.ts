/** The user's choices outlast a removal that keeps the data, and apply to the next installation. */

import { existsSync, rmSync } from 'node:fs';
import * as z from 'zod';
import { readRecordFileOrNull } from '../../base/files/checked-json.ts';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { orNull } from '../../base/or-null.ts';
import { protocol } from '../../base/protocol.ts';
import { defineRecord } from '../../base/records/record.ts';
import { compareVersions } from '../../base/version-order.ts';
import { pathsOfPackage, readImageFacts } from '../updates/device.ts';
import { firewallModes } from './firewall/entries.ts';
import { InstallError } from './install-error.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';
import type { InstallationRecord } from './record.ts';

const firewallFile = `${installPaths.data}/kept-firewall`;

const keptVersionFile = `${installPaths.data}/kept-version`;

/** `name` is that of the package's recipe; null for an executable without one. */
const keptSchema = z.object({ name: z.string().nullable(), version: z.string(), protocol: z.int() });
type KeptVersion = z.infer<typeof keptSchema>;

export const keptVersionRecord = defineRecord({
  title: 'the version that has last used the data',
  place: { file: 'kept-version' },
  version: 1,
  schema: keptSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function keepChoices(machine: Machine, { firewall = 'pods', version }: InstallationRecord): void {
  if (!existsSync(machine.at(installPaths.data))) return;
  const image = orNull(() => readImageFacts(pathsOfPackage(machine.at(installPaths.library))));
  // A repeated removal finds no image any more, and must not replace its name.
  if (image !== null || !existsSync(machine.at(keptVersionFile)))
    keepVersion(machine, { name: image?.name ?? null, version: image?.version ?? version, protocol });
  const config = readTextIfPresent(machine.at(installPaths.config));
  if (config !== null) writeFileDurably(machine.at(installPaths.keptConfig), config, 0o600);
  writeFileDurably(machine.at(firewallFile), firewall, 0o600);
}

export function readKeptChoices(machine: Machine) {
  const firewall = readTextIfPresent(machine.at(firewallFile));
  return {
    config: readTextIfPresent(machine.at(installPaths.keptConfig)),
    firewall: firewallModes.find((mode) => mode === firewall),
  };
}

export function forgetChoices(machine: Machine): void {
  for (const file of [installPaths.keptConfig, firewallFile, keptVersionFile])
    rmSync(machine.at(file), { force: true });
}

/** The version that has last used the data outlasts a removal, so that no older program gets that data. */
function keepVersion(machine: Pick<Machine, 'at'>, kept: KeptVersion): void {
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
