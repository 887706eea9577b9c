/**
 * Calculates by how much a request increases the usage in its namespace, and decides whether a quota allows
 * the increase. Clients receive the messages unchanged. Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { compareQuantities, type Quantities } from '../../api/quantities.ts';
import type { Pod, ResourceQuota } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { GroupResource } from '../../api/status.ts';
import { hasPodResources } from '../kinds/core/pods/pod-resources.ts';
import { addQuantities, moreThan } from '../kinds/quota/amounts.ts';
import { containerUsage } from '../kinds/quota/pod-usage.ts';
import { countsFor, usageOf } from '../kinds/quota/usage.ts';
import { type Asked, isOf } from './plugin.ts';

export interface Charge {
  readonly of: GroupResource;
  readonly object: ApiObject;
  /** The names of all resources that the object uses, even if their usage does not grow. */
  readonly names: readonly string[];
  /** The increase in usage, only for those resources whose usage grows. */
  readonly more: Quantities;
  /** For an update: the old object, and the whole usage, for quotas whose scope the object enters. */
  readonly entering?: { readonly old: ApiObject; readonly usage: Quantities };
}

export type ChargeDecision =
  | { readonly kind: 'untouched' }
  | { readonly kind: 'charged'; readonly used: Quantities }
  | { readonly kind: 'refused'; readonly why: string };

/** Returns null if quotas do not count the request. */
export function chargeOf(asked: Asked, nowMilliseconds: number): Charge | null {
  const { operation, resource, object, old, subresource } = asked;
  const grows = isOf(asked, 'services', 'persistentvolumeclaims', 'pods/resize') || getsDeadline(asked);
  const isCounted = (operation === 'CREATE' && subresource === '') || (operation === 'UPDATE' && grows);
  if (object === null || !isCounted) return null;
  const usage = usageOf(resource, object, nowMilliseconds);
  const before = old === null ? {} : usageOf(resource, old, nowMilliseconds);
  const entering = old === null ? {} : { entering: { old, usage } };
  return { of: resource, object, names: Object.keys(usage), more: moreThan(usage, before), ...entering };
}

/** A pod that gets a deadline enters the scope `Terminating`. */
function getsDeadline(asked: Asked): boolean {
  const has = (pod: ApiObject | null) => (pod as Pod | null)?.spec?.activeDeadlineSeconds !== undefined;
  return isOf(asked, 'pods') && has(asked.object) && !has(asked.old);
}

export function decideCharge(quota: ResourceQuota, charge: Charge): ChargeDecision {
  const { metadata, status } = quota;
  const { of, object, entering } = charge;
  const more = entering && !countsFor(quota, of, entering.old) ? entering.usage : charge.more;
  const { hard = {}, used = {} } = status ?? {};
  const name = metadata?.name ?? '';
  const bound = Object.keys(hard).filter((resource) => concerns(charge, resource));
  if (bound.length === 0 || !countsFor(quota, of, object)) return { kind: 'untouched' };
  const missing = missingOf(charge, bound);
  if (missing !== null) return { kind: 'refused', why: `failed quota: ${name}: must specify ${missing}` };
  if (bound.some((resource) => used[resource] === undefined)) {
    const why = `status unknown for quota: ${name}, resources: ${[...bound].sort().join(',')}`;
    return { kind: 'refused', why };
  }
  const asked = Object.keys(more).filter((resource) => hard[resource] !== undefined);
  if (asked.length === 0) return { kind: 'untouched' };
  const asking = Object.fromEntries(asked.map((resource) => [resource, more[resource] as string]));
  const next = addQuantities(used, asking);
  const exceeded = asked.filter((resource) => compareQuantities(next[resource], hard[resource]) > 0).sort();
  if (exceeded.length === 0) return { kind: 'charged', used: next };
  const show = (amounts: Quantities): string =>
    exceeded.map((resource) => `${resource}=${amounts[resource]}`).join(',');
  const why = `exceeded quota: ${name}, requested: ${show(more)}, used: ${show(used)}, limited: ${show(hard)}`;
  return { kind: 'refused', why };
}

/**
 * A quota on a compute resource, such as CPU, applies to every pod, even to a pod that does not request it.
 */
function concerns({ of, names }: Charge, resource: string): boolean {
  if (names.includes(resource)) return true;
  const isPod = of.group === '' && of.resource === 'pods';
  return (
    isPod && (podResources.has(resource) || /^(requests\.)?hugepages-/.test(resource) || isExtended(resource))
  );
}

function isExtended(resource: string): boolean {
  return /^requests\.[^/]+\//.test(resource) && !/^requests\.([^/]+\.)?kubernetes\.io\//.test(resource);
}

const needed: ReadonlySet<string> = new Set([
  'cpu',
  'memory',
  'requests.cpu',
  'requests.memory',
  'limits.cpu',
  'limits.memory',
]);
const podResources: ReadonlySet<string> = new Set([
  ...needed,
  'ephemeral-storage',
  'requests.ephemeral-storage',
  'limits.ephemeral-storage',
  'pods',
  'count/pods',
]);

/**
 * If a quota covers CPU or memory requests or limits, every container must specify those values, unless the
 * pod has its own. Returns the missing requests and limits, or null if there are none.
 */
function missingOf({ of, object }: Charge, bound: readonly string[]): string | null {
  if (of.group !== '' || of.resource !== 'pods') return null;
  const { spec } = object as unknown as Pod;
  if (spec !== undefined && hasPodResources(spec)) return null;
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  const lacking = [...bound]
    .filter((resource) => needed.has(resource))
    .sort()
    .flatMap((resource) => {
      const names = containers
        .filter((one) => containerUsage(one)[resource] === undefined)
        .map(({ name }) => name ?? '');
      return names.length === 0 ? [] : [`${resource} for: ${[...new Set(names)].sort().join(',')}`];
    });
  return lacking.length === 0 ? null : lacking.join('; ');
}
