/**
 * The edition of the cluster's defaults (`config/editions.ts`) in the datastore. It has a key of its own,
 * because members of earlier versions warn about settings that they do not know.
 */

import { encodeSettings, parseSettings } from '../config/cluster-settings.ts';
import { editionSettings, newestEdition, parseEdition } from '../config/editions.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { ownPrefix, predecessorsKey } from './members/roster.ts';
import { readSettings, settingsKeyOf } from './settings.ts';
import { furtherParts } from './settings-keeper.ts';

const text = new TextEncoder();
const editionKey = text.encode(`${ownPrefix}edition`);

interface StoredRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export function readEdition(view: StateView): number {
  const stored = view.get(editionKey);
  return parseEdition(stored === null ? null : Buffer.from(stored.value).toString('utf8'));
}

/** Returns the founder's record. A cluster that continues with earlier data is not new, and gets none. */
export function foundingEdition(view: StateView): readonly StoredRecord[] {
  if (view.get(predecessorsKey) !== null) return [];
  return [{ key: editionKey, value: text.encode(String(newestEdition)) }];
}

/**
 * Returns the records to carry over when a new cluster continues with the data of an earlier cluster. They
 * include the settings that override the edition, so that a recovery neither unblocks an address nor puts
 * Secrets on further disks, the addons, through which visitors reach the applications, and who has access.
 * The machines stay the same, so their disks and their trash keep their settings too. Without its
 * setting, a source would lose its last good release and its rollbacks.
 */
export function editionToKeep(view: StateView): readonly StoredRecord[] {
  const stored = view.get(editionKey);
  const names = Object.keys(editionSettings({}, 0)).map((name) => `cluster.${name}`);
  const kept = Object.entries(parseSettings(readSettings(view).text) ?? {}).filter(([name]) =>
    [
      ...names,
      'cluster.trashDays',
      'cluster.preferDualStack',
      'node.disks',
      'api.denyServiceExternalIPs',
      'manifests.sources',
    ].includes(name),
  );
  const value = text.encode(encodeSettings(Object.fromEntries(kept)));
  return [
    ...(stored === null ? [] : [{ key: editionKey, value: stored.value }]),
    ...(['addons', 'access', 'team'] as const)
      .flatMap((part) => view.get(settingsKeyOf(part)) ?? [])
      .map(({ key, value }) => ({ key, value })),
    ...(kept.length === 0 ? [] : [{ key: settingsKeyOf('settings'), value }]),
  ];
}

/**
 * Like `editionToKeep`, but with all settings, for a restore. The rules of enrolment stay behind, because
 * they may admit only the lost machines. So does the choice of disks, which may erase a disk of a new
 * machine.
 */
export function settingsToRestore(view: StateView): readonly StoredRecord[] {
  const kept = Object.entries(parseSettings(readSettings(view).text) ?? {}).filter(
    ([name]) => !name.startsWith('cluster.enrolment.') && name !== 'node.disks',
  );
  return [
    ...[editionKey, ...furtherParts.map(settingsKeyOf)].flatMap((key) => view.get(key) ?? []),
    { key: settingsKeyOf('settings'), value: text.encode(encodeSettings(Object.fromEntries(kept))) },
  ];
}
