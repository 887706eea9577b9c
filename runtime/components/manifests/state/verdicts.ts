/**
 * The trial of a list of manifests, as other components see it. They read and write these keys of the
 * trial's ConfigMap, and never its `state`.
 */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import type { ObjectRef } from '../../../kubernetes/client/object-ref.ts';
import { inventoryRef } from '../apply/inventory.ts';

const verdictSchema = z.object({
  /** For an image: its name, a space, and its version. */
  origin: z.string(),
  /**
   * `undone`: the previous manifests are back. `postponed`: the same, but the version may be innocent, and is
   * tried again later. `stopped`: it has failed, and must not be undone.
   */
  outcome: z.enum(['trial', 'passed', 'undoing', 'undone', 'postponed', 'stopped']),
  /** Full sentences: what the trial waits for, or why it has failed. */
  reason: z.string(),
  /** A sentence, if the previous manifests are back but not the earlier health. */
  unrepaired: z.string().optional(),
});
export type Verdict = z.infer<typeof verdictSchema>;

const requestSchema = z.object({
  /** Each id is carried out once. */
  id: z.string(),
  /**
   * `retry` forgets the failures of this origin, or of all if it is ''. A named origin also waits for no
   * window. `accept` lets it pass.
   */
  action: z.enum(['undo', 'retry', 'accept']),
  origin: z.string(),
  reason: z.string(),
  /** An operator's consent to undo a release that forbids it, or whose Jobs have run. */
  force: z.boolean().optional(),
  /** An operator's order to turn the claims back to the release's snapshots too. */
  withData: z.boolean().optional(),
});
export type TrialRequest = z.infer<typeof requestSchema>;

export const verdictsRecord = defineRecord({
  title: 'the verdicts on releases',
  place: { configMap: 'trial.INVENTORY/verdicts' },
  version: 1,
  schema: z.array(verdictSchema).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});

export const trialRequestRecord = defineRecord({
  title: 'the last request to a trial',
  place: { configMap: 'trial.INVENTORY/request' },
  version: 1,
  schema: requestSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function trialRef(inventory: string): ObjectRef<ConfigMap> {
  return inventoryRef(`trial.${inventory}`);
}

/** Returns the verdicts on the current version, on the one on trial, and on the last ones that failed. */
export function verdictsIn(trial: ApiObject | null): readonly Verdict[] {
  return decodeFromOrNull(trial, verdictsRecord) ?? [];
}

export function requestIn(trial: ApiObject | null): TrialRequest | null {
  return decodeFromOrNull(trial, trialRequestRecord);
}

/** Rejects with `ApiError`. Its reason is `NotFound` if the list has never had manifests. */
export async function sendRequest(
  client: ApiClient,
  inventory: string,
  request: TrialRequest,
): Promise<void> {
  const body = { data: entryFor(trialRequestRecord, request) };
  await client.patch(trialRef(inventory), { kind: 'merge', body });
}
