/**
 * Keeps the state of a list's releases in a ConfigMap, and the objects of each release in a Secret. The
 * objects are written first, so that every release in the state can be applied, also offline.
 */

import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { writeIfUnchanged } from '../../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { trialLabel } from '../../manifest-labels.ts';
import { namespace } from '../apply/inventory.ts';
import { formsOf } from '../objects/forms.ts';
import { mentionedImages } from '../objects/mentioned-images.ts';
import { holdsData } from '../plan/plan-manifests.ts';
import { limits } from '../read/fetch/limits.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { openStoredList } from '../read/stored-list.ts';
import { readRules } from '../trial/read-rules.ts';
import { keptReleases, type ReleaseRecord, type TrialState, verdictsOf } from './state.ts';
import { decodeState, deletionWarning, encodeState, hasLaterFormat } from './state-format.ts';
import { trialRef, verdictsRecord } from './verdicts.ts';

/** Further images that a release only mentions are not kept, because a catalogue would not fit the state. */
const maxMentionedImages = 200;

const aboutSchema = z.object({
  origin: z.string(),
  runOrigin: z.string().optional(),
  mayBeEmpty: z.boolean().optional(),
  settings: z.record(z.string(), z.unknown()).optional(),
  /** The number of Secrets that the objects are spread over. */
  parts: z.int(),
});

export const releasePartRecord = defineRecord({
  title: 'the facts about a stored release',
  place: { annotation: 'Secret trial.INVENTORY.ID.PART trivet/manifests' },
  version: 1,
  schema: aboutSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** Null if there is no state, or one that this version cannot read. */
export function trialStateIn(object: ObjectLike<ConfigMap> | null): TrialState | null {
  return decodeState(object?.data?.state ?? '');
}

/** Whether a later version of Trivet has written the state. This version must then leave the list alone. */
export function isOfLaterVersion(object: ObjectLike<ConfigMap> | null): boolean {
  return hasLaterFormat(object?.data?.state ?? '');
}

/** Returns a clause with the remedy if there is a state that this version cannot read; otherwise null. */
export function explainUnreadable(object: ObjectLike<ConfigMap> | null): string | null {
  if (object === null || trialStateIn(object) !== null) return null;
  if (isOfLaterVersion(object))
    return 'a newer version of Trivet manages the releases: ask a machine that runs it';
  return `the record of the releases is damaged. ${deletionWarning}: kubectl delete configmap -n ${namespace} ${object.metadata.name}`;
}

export function recordOf({ origin, version, objects, settings }: ManifestList): ReleaseRecord {
  const hash = createHash('sha256').update(JSON.stringify([origin, settings]));
  for (const object of objects) hash.update(stringifyJson(object));
  const { checks: _, ...rules } = readRules(objects).rules;
  const images = imagesOf(objects);
  const id = hash.digest('hex').slice(0, 16);
  return { id, origin, version: version ?? null, rules, images, barrier: null, earlierRuns: [] };
}

export function imagesOf(objects: readonly ApiObject[]): string[] {
  const forms = objects.filter((one) => !holdsData(one)).flatMap(formsOf);
  const named = new Set(forms.flatMap(imagesIn));
  const mentioned = new Set(
    forms
      .flatMap(mentionedImages)
      .map(({ name }) => name)
      .filter((name) => !named.has(name)),
  );
  return [...named, ...[...mentioned].slice(0, maxMentionedImages)].sort();
}

function imagesIn(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  const names = [
    stringAt(value, 'image'),
    stringAt(value, 'imageName'),
    stringAt(value, 'image', 'reference'),
  ];
  return [
    ...names.filter((name) => /^[\w./:@-]{1,300}$/.test(name)),
    ...Object.values(value).flatMap(imagesIn),
  ];
}

/** Rejects with a `Conflict` if the ConfigMap has changed since `before` was read. */
export async function writeTrial(
  client: ApiClient,
  inventory: string,
  before: ObjectLike<ConfigMap> | null,
  state: TrialState,
): Promise<ApiObject> {
  const data = {
    ...before?.data,
    state: encodeState(state),
    verdicts: verdictsRecord.encode(verdictsOf(state)),
    images: [...new Set(keptReleases(state).flatMap(({ images }) => images))].join('\n'),
  };
  return await writeIfUnchanged(client, trialRef(inventory), before, data, { [trialLabel]: 'true' });
}

function openPart(client: ApiClient, inventory: string, id: string, index: number) {
  return openStoredList(client, `${trialRef(inventory).name}.${id}.${index}`, releasePartRecord);
}

export async function storeKubernetesVersion(
  client: ApiClient,
  inventory: string,
  id: string,
  list: ManifestList,
): Promise<void> {
  const { origin, runOrigin, mayBeEmpty, settings } = list;
  const parts = pack(list.objects);
  for (const [index, packed] of parts.entries())
    await openPart(client, inventory, id, index).write(
      { origin, runOrigin, mayBeEmpty, settings, parts: parts.length },
      packed,
    );
}

function pack(items: readonly ApiObject[]): readonly Uint8Array[] {
  const packed = gzipSync(stringifyJson({ items }));
  if (packed.length <= limits.packedBytes.max || items.length < 2) return [packed];
  const half = Math.ceil(items.length / 2);
  return [...pack(items.slice(0, half)), ...pack(items.slice(half))];
}

/** Null if somebody has deleted one of its Secrets. */
export async function loadRelease(
  client: ApiClient,
  inventory: string,
  id: string,
): Promise<ManifestList | null> {
  const objects: ApiObject[] = [];
  for (let index = 0; ; index += 1) {
    const part = await openPart(client, inventory, id, index).read();
    if (part === null) return null;
    objects.push(...part.objects);
    if (index + 1 >= part.about.parts) return { ...part.about, objects };
  }
}

export async function loadSettings(
  client: ApiClient,
  inventory: string,
  id: string,
): Promise<ManifestList['settings']> {
  return (await openPart(client, inventory, id, 0).about())?.settings;
}

/** Deletes the stored objects of all other releases. */
export async function dropReleasesExcept(
  client: ApiClient,
  inventory: string,
  ids: readonly string[],
): Promise<void> {
  const { items } = await client.list({ ...resources.secrets, namespace, metadataOnly: true });
  for (const { metadata } of items) {
    const [, owner, id = ''] = /^(.+)\.([0-9a-f]{16})\.\d+$/.exec(metadata.name ?? '') ?? [];
    if (owner === trialRef(inventory).name && !ids.includes(id))
      await perform(client, { kind: 'remove', ref: refIn(resources.secrets, metadata) });
  }
}

/** Forgets the releases of a list that is no longer followed. */
export async function removeTrial(client: ApiClient, inventory: string): Promise<void> {
  await perform(client, { kind: 'remove', ref: trialRef(inventory) });
  await dropReleasesExcept(client, inventory, []);
}
