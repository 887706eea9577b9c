/**
 * Computes the usage of a quota as a sum over the objects in its namespace. (pkg/controller/resourcequota)
 * Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Quantities } from '../../api/quantities.ts';
import type { ResourceQuota } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { GroupResource } from '../../api/status.ts';
import { moreThan, sumQuantities } from '../../apiserver/kinds/quota/amounts.ts';
import { countsFor, usageOf } from '../../apiserver/kinds/quota/usage.ts';
import { resources } from '../../client/object-ref.ts';
import { statusUpdate, type Write } from '../../client/writes.ts';

export interface Counted {
  readonly of: GroupResource;
  /** The objects in the quota's namespace. */
  readonly objects: readonly ApiObject[];
}

export interface ObservedQuota {
  /** null if it was deleted */
  readonly quota: ObjectLike<ResourceQuota> | null;
  readonly counted: readonly Counted[];
  /**
   * False if nothing was freed. A higher usage in the status then belongs to objects that admission has
   * charged, and that are about to be stored. Lowering it would admit more than the quota allows.
   */
  readonly mayLower: boolean;
  /** Milliseconds since 1970. */
  readonly nowMilliseconds: number;
}

export function planQuota({ quota, counted, mayLower, nowMilliseconds }: ObservedQuota): readonly Write[] {
  if (quota === null) return [];
  const hard = limitsOf(quota);
  const total = sumQuantities(
    counted.flatMap(({ of, objects }) =>
      objects
        .filter((object) => countsFor(quota, of, object))
        .map((object) => usageOf(of, object, nowMilliseconds)),
    ),
  );
  const before = quota.status?.used ?? {};
  const names = Object.keys(hard).sort();
  const charged = mayLower ? {} : moreThan(before, total);
  const used = Object.fromEntries(
    names.map((name) => [name, (name in charged ? before : total)[name] ?? '0']),
  );
  const status = { hard, used };
  if (isDeepStrictEqual(status, { hard: quota.status?.hard ?? {}, used: before })) return [];
  return [statusUpdate(resources.resourceQuotas, quota, status)];
}

export function limitsOf(quota: ObjectLike<ResourceQuota>): Quantities {
  return quota.spec?.hard ?? {};
}
