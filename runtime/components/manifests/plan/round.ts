/** The input and the plan of one pass over a list. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ObjectRef } from '../../../kubernetes/client/object-ref.ts';
import type { Observation } from './observe.ts';
import type { HelmRelease } from './plan-helm-releases.ts';
import type { ManifestsPlan, Removal } from './plan-manifests.ts';

/**
 * `trial`: only policies and routes are pruned. `pruning`: the release can still be undone, so its data
 * stays. `restored`: the list is back after an undo, so its Jobs and hooks have run already, and nothing that
 * holds data is deleted or turned back.
 */
export type KeepMode = 'proven' | 'trial' | 'pruning' | 'restored';

export interface RoundFacts extends Observation {
  readonly setId: string;
  readonly inventory: ApiObject | null;
  /** The keys in the inventories of the other lists. */
  readonly shared: ReadonlySet<string>;
  /** The pods of the namespaces in which a claim gets a new writer. */
  readonly pods: readonly Pod[];
}

export interface RoundPlan extends ManifestsPlan {
  readonly helmReleases: readonly HelmRelease[];
  /**
   * These objects go first, because they could change data, refuse the wanted objects, or hold their ports.
   */
  readonly urgentRemovals: readonly Removal[];
  /** Merge patches that give Jobs their `ttlSecondsAfterFinished` after the trial. */
  readonly expiries: readonly { readonly place: ObjectRef; readonly body: object }[];
  /** The keys of the custom objects that an undo leaves, because they may stand for data. */
  readonly spared: readonly string[];
}
