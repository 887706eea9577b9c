/**
 * Computes how much of a quota a pod uses, and whether a quota's scopes include it.
 * (pkg/quota/v1/evaluator/core/pods.go) Pure.
 */
import type { Quantities } from '../../../api/quantities.ts';
import type {
  Container,
  Pod,
  PodSpec,
  ScopedResourceSelectorRequirement,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import { requirementOf } from '../../../api/selectors/expression.ts';
import { matchesLabels } from '../../../api/selectors/label-selector.ts';
import { parseTimestamp } from '../../tables/human-duration.ts';
import { podTotal } from '../core/pods/pod-resources.ts';
import { qosClassOf } from '../core/pods/qos-class.ts';
import { isHugePages, isNative } from '../core/resource-names.ts';
import { each, withChanged } from '../meta/set-defaults.ts';
import { maxQuantities } from './amounts.ts';

/** @param nowMilliseconds milliseconds since 1970 */
export function podUsage(pod: Pod, nowMilliseconds: number): Quantities {
  // Every stored pod counts as an object, even if it has ended.
  const stored = { 'count/pods': '1' };
  if (isOver(pod, nowMilliseconds)) return stored;
  const spec = withHeldResources(pod);
  const [requests, limits] = [podTotal(spec, 'requests'), podTotal(spec, 'limits')];
  return { ...stored, pods: '1', ...namedByQuotas(requests, limits) };
}

/** Returns the resources of one container, by the names that quotas use. */
export function containerUsage({ resources }: Container): Quantities {
  return namedByQuotas(resources?.requests ?? {}, resources?.limits ?? {});
}

/**
 * Returns whether the pod has ended, or its grace period for deletion is over. Its resources are then free
 * for other pods.
 */
function isOver({ metadata, status }: Pod, nowMilliseconds: number): boolean {
  if (status?.phase === 'Failed' || status?.phase === 'Succeeded') return true;
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata ?? {};
  if (!deletionTimestamp || deletionGracePeriodSeconds === undefined || deletionGracePeriodSeconds === null)
    return false;
  const deleted = parseTimestamp(deletionTimestamp);
  return deleted !== null && nowMilliseconds > deleted + Number(deletionGracePeriodSeconds) * 1000;
}

const noSpec: PodSpec = { containers: [] };

const natives = ['cpu', 'memory', 'ephemeral-storage'];

function namedByQuotas(requests: Quantities, limits: Quantities): Quantities {
  const named: Record<string, string> = {};
  for (const [name, quantity] of Object.entries(requests)) {
    if (natives.includes(name) || isHugePages(name)) named[name] = quantity;
    if (natives.includes(name) || isHugePages(name) || !isNative(name)) named[`requests.${name}`] = quantity;
  }
  for (const name of natives) if (limits[name] !== undefined) named[`limits.${name}`] = limits[name];
  return named;
}

/** During a resize, a container counts with the larger of its wanted and its actual size. */
function withHeldResources({ spec = noSpec, status }: Pod): PodSpec {
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  const held = (container: Container): Container => {
    const { resources, allocatedResources = {} } = statuses.find(({ name }) => name === container.name) ?? {};
    if (resources === undefined) return container;
    const { requests = {}, limits = {} } = container.resources ?? {};
    return {
      ...container,
      resources: {
        requests: [requests, resources.requests ?? {}, allocatedResources].reduce(maxQuantities),
        limits: maxQuantities(limits, resources.limits ?? {}),
      },
    };
  };
  return withChanged(spec, { containers: each(held), initContainers: each(held) });
}

/** Whether a quota with this scope counts the pod. */
export function podIsInScope(
  pod: Pod,
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
): boolean {
  const spec = pod.spec ?? noSpec;
  const isEnding =
    typeof spec.activeDeadlineSeconds === 'number' || typeof spec.activeDeadlineSeconds === 'bigint';
  switch (scopeName) {
    case 'Terminating':
      return isEnding;
    case 'NotTerminating':
      return !isEnding;
    case 'BestEffort':
      return qosClassOf(spec) === 'BestEffort';
    case 'NotBestEffort':
      return qosClassOf(spec) !== 'BestEffort';
    case 'PriorityClass':
      return isClassSelected(spec.priorityClassName ?? '', operator ?? '', values);
    case 'CrossNamespacePodAffinity':
      return looksIntoOtherNamespaces(spec);
    default:
      return false;
  }
}

/** Whether a quota's scope selects objects of this class. '' means that the object has no class. */
export function isClassSelected(name: string, operator: string, values: readonly string[]): boolean {
  return matchesLabels([requirementOf({ key: 'name', operator, values })], name === '' ? {} : { name });
}

function looksIntoOtherNamespaces({ affinity }: PodSpec): boolean {
  return [affinity?.podAffinity, affinity?.podAntiAffinity].some((rules) => {
    const preferred = rules?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    const terms = [
      ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...preferred.flatMap(({ podAffinityTerm }) => podAffinityTerm ?? []),
    ];
    return terms.some(
      ({ namespaces = [], namespaceSelector }) =>
        namespaces.length > 0 || (namespaceSelector ?? null) !== null,
    );
  });
}
