/**
 * The QoS class of a pod. When a node runs out of memory, the kernel kills containers of BestEffort pods
 * first, and containers of Guaranteed pods last. (pkg/apis/core/helper/qos) Pure.
 */
import { nanosOf, type Quantities, sumInNanos } from '../../../../api/quantities.ts';
import type { Container, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { hasPodResources } from './pod-resources.ts';

type Sized = Pick<Container, 'resources'>;

const counted = ['cpu', 'memory'] as const;

export function qosClassOf(spec: PodSpec): 'BestEffort' | 'Burstable' | 'Guaranteed' {
  // The pod's own resources count in place of those of its containers.
  const containers: readonly Sized[] = hasPodResources(spec)
    ? [spec]
    : [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
  const totals = counted.map((name) => ({
    request: totalOf(containers, name, 'requests'),
    limit: totalOf(containers, name, 'limits'),
  }));
  if (totals.every(({ request, limit }) => request === 0n && limit === 0n)) return 'BestEffort';
  const isLimited = containers.every(({ resources }) =>
    counted.every((name) => amountOf(resources?.limits, name) > 0n),
  );
  return isLimited && totals.every(({ request, limit }) => request === limit) ? 'Guaranteed' : 'Burstable';
}

function totalOf(containers: readonly Sized[], name: string, list: 'requests' | 'limits'): bigint {
  return sumInNanos(containers.map(({ resources }) => quantityOrZero(resources?.[list], name)));
}

function amountOf(quantities: Quantities | undefined, name: string): bigint {
  return nanosOf(quantityOrZero(quantities, name));
}

/** Returns the quantity with this name; '0' if it is missing or negative. */
function quantityOrZero(quantities: Quantities | undefined, name: string): string {
  const quantity = quantities?.[name] ?? '0';
  return nanosOf(quantity) > 0n ? quantity : '0';
}
