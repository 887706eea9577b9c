/** The addon's objects in `kube-system`. */

import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { applyConfigMap, decodeFrom, entryFor } from '../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { fleetInventory } from '../manifests/apply/inventory.ts';
import { openStoredList, type StoredList } from '../manifests/read/stored-list.ts';
import { configurationSchema } from './format/orders.ts';
import { keySecretName, type SiteKey } from './format/site-key.ts';

export const keyRef = refIn(resources.secrets, keySecretName);
export const acceptedRef = { ...keyRef, name: fleetInventory };
export const recordRef = refIn(resources.configMaps, keySecretName);

const acceptedSchema = configurationSchema.omit({ manifests: true }).extend({
  signingKey: z.string(),
  origin: z.string().optional(),
  /** The revisions that name the trial, and the runs of Jobs (`orders/plan-revisions.ts`). */
  lineage: z.object({ release: z.int(), runs: z.int() }).optional(),
});
/** The last accepted configuration. */
export type Accepted = z.infer<typeof acceptedSchema>;

export const acceptedRecord = defineRecord({
  title: 'the accepted configuration of the fleet',
  place: { annotation: `Secret ${fleetInventory} trivet/manifests` },
  version: 1,
  schema: acceptedSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function openAccepted(client: ApiClient): StoredList<Accepted> {
  return openStoredList(client, acceptedRef.name, acceptedRecord);
}

export async function readAccepted(client: ApiClient, key: SiteKey | null): Promise<Accepted | null> {
  const accepted = await openAccepted(client).about();
  return accepted && key && isAcceptedBy(accepted, key) ? accepted : null;
}

/** A configuration outlasts the rotations of a key, but not a key of another origin. */
export function isAcceptedBy({ signingKey, origin = signingKey }: Accepted, key: SiteKey): boolean {
  return origin === key.origin || signingKey === key.signingKey;
}

const recordSchema = z.object({
  /** The last revision whose settings were written. */
  revision: z.int(),
  /** The settings that the addon has set, and must unset when they are no longer published. */
  owned: z.array(z.string()),
  /** A sentence for each setting that the cluster has refused. */
  problems: z.array(z.string()),
});
export type SettingsRecord = z.infer<typeof recordSchema>;

export const fleetSettingsRecord = defineRecord({
  title: 'the settings that the fleet has set',
  place: { configMap: `${keySecretName.name}/record` },
  version: 1,
  schema: recordSchema,
  empty: { revision: 0, owned: [], problems: [] } as SettingsRecord,
  whenDamaged: 'useEmpty',
});

export async function readRecord(client: ApiClient): Promise<SettingsRecord> {
  return decodeFrom(await client.find(recordRef), fleetSettingsRecord);
}

export async function writeRecord(client: ApiClient, record: SettingsRecord): Promise<void> {
  await applyConfigMap(client, recordRef, entryFor(fleetSettingsRecord, record));
}
