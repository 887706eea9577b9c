/**
 * Checks a request against the quotas of its namespace, and adds the request's usage to the status of these
 * quotas before the object is created. If the request fails later, the quota controller corrects the usage
 * when it counts again. (k8s.io/apiserver/pkg/admission/plugin/resourcequota)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ResourceQuota } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Asked, type Plugin, refuse } from './plugin.ts';
import { type Charge, chargeOf, decideCharge } from './quota-decision.ts';
import type { Reads } from './reads.ts';

export interface QuotaStore {
  /**
   * Reads the quota, calls `decide` and stores the result. Starts again if another client changed the quota
   * meanwhile. Rejects with the error that `decide` throws.
   */
  readonly change: (
    namespace: string,
    name: string,
    decide: (quota: ApiObject) => ApiObject,
  ) => Promise<void>;
  readonly nowMilliseconds: () => number;
}

export function resourceQuota(reads: Reads, quotas: QuotaStore): Plugin {
  const inTurn = keyedMutex();
  return {
    validate: async (asked) => {
      if (asked.namespace === '' || asked.object === null) return;
      const found = await reads.list('resourceQuotas', asked.namespace);
      if (found.length === 0) return;
      const charge = chargeOf(asked, quotas.nowMilliseconds());
      if (charge === null) return;
      await inTurn(asked.namespace, () => chargeAll(quotas, asked, charge, found));
    },
  };
}

async function chargeAll(
  quotas: QuotaStore,
  asked: Asked,
  charge: Charge,
  found: readonly ApiObject[],
): Promise<void> {
  const touched = found.filter((quota) => charged(asked, charge, quota) !== quota);
  if (asked.dryRun) return;
  for (const { metadata } of touched) {
    await quotas.change(asked.namespace, metadata.name ?? '', (quota) => charged(asked, charge, quota));
  }
}

/**
 * Adds the request's usage to the quota. Returns the same object if the quota does not apply to the request.
 */
function charged(asked: Asked, charge: Charge, quota: ApiObject): ApiObject {
  const decision = decideCharge(quota as unknown as ResourceQuota, charge);
  switch (decision.kind) {
    case 'refused':
      throw refuse(asked, decision.why);
    case 'untouched':
      return quota;
    case 'charged':
      return { ...quota, status: { ...(quota.status as object), used: decision.used } };
  }
}

/**
 * Handles the requests of each namespace one by one. Otherwise this node's writes to a quota would conflict
 * with each other.
 */
function keyedMutex() {
  const last = new Map<string, Promise<void>>();
  return async (namespace: string, run: () => Promise<void>): Promise<void> => {
    const turn = (last.get(namespace) ?? Promise.resolve()).then(run);
    const settled = turn.catch(() => {});
    last.set(namespace, settled);
    try {
      await turn;
    } finally {
      if (last.get(namespace) === settled) last.delete(namespace);
    }
  };
}
