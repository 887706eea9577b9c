/**
 * The decisions of operators that stay when a new cluster continues with the data of an earlier one. All
 * settings stay, so that a new setting needs no entry here. Only the exceptions are listed.
 */
import { encodeSettings, parseSettings } from '../config/cluster-settings.ts';
import type { KeyValue } from '../datastore/state-machine/model.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { firstRecord } from './enrolment/admission.ts';
import { enrolmentRecord, readEnrolment } from './enrolment/records.ts';
import { apiKeysDueKey } from './members/roster.ts';
import { clusterProgress, objectProgress } from './migration-records.ts';
import { keyOf, putRecord } from './own-records.ts';
import { editionKey } from './previous-records.ts';
import { readSettings, settingsKeyOf } from './settings.ts';
import { furtherParts } from './settings-keeper.ts';

type Kept = Pick<KeyValue, 'key' | 'value'>;

/** The new cluster's clock begins at zero, so an open window of enrolment is counted from there. */
export function keptByRecovery(view: StateView): readonly Kept[] {
  return [
    ...keptAlways(view),
    ...[view.get(settingsKeyOf('settings')) ?? []].flat(),
    putRecord(enrolmentRecord, { ...readEnrolment(view).record, openedAt: 0 }),
  ];
}

/**
 * The limits of enrolment stay behind, because they may admit only the lost machines. So does the choice of
 * disks, which may erase a disk of a new machine. An enrolment secret that was withdrawn stays withdrawn.
 * @param mayBeStolen whether the old machines may be in other hands, so that the API needs new keys
 */
export function keptByRestore(view: StateView, mayBeStolen = false): readonly Kept[] {
  const kept = Object.entries(parseSettings(readSettings(view).text) ?? {}).filter(
    ([name]) => !name.startsWith('cluster.enrolment.') && name !== 'node.disks',
  );
  const { closed } = readEnrolment(view).record;
  return [
    ...keptAlways(view),
    ...(mayBeStolen && !view.get(apiKeysDueKey) ? [{ key: apiKeysDueKey, value: Uint8Array.of(1) }] : []),
    { key: settingsKeyOf('settings'), value: Buffer.from(encodeSettings(Object.fromEntries(kept))) },
    putRecord(enrolmentRecord, { ...firstRecord, closed: closed === 'time' ? null : closed }),
  ];
}

/** A removed node knows the keys of the API, so their replacement stays due. */
function keptAlways(view: StateView): readonly Kept[] {
  const migrated = [editionKey, keyOf(clusterProgress), keyOf(objectProgress)];
  return [...migrated, apiKeysDueKey, ...furtherParts.map(settingsKeyOf)].flatMap(
    (key) => view.get(key) ?? [],
  );
}
