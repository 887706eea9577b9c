/**
 * Amounts of resources as plain numbers, because the scheduler compares and adds them for every node. Pure.
 */

import { nanosOf, type Quantities } from '../../api/quantities.ts';
import type { Container, Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';

/**
 * Amounts by the names of resources. CPU is in thousandths of a CPU, and everything else in whole units or
 * bytes.
 */
export type Amounts = ReadonlyMap<string, number>;

const nanosOfMilli = 10n ** 6n;
const nanosOfOne = 10n ** 9n;
/** Amounts above this limit are reduced to it, so that sums stay exact. For memory, the limit is 64 TiB. */
const maxAmount = 2n ** 46n;

/** Rounds up, so that a pod never gets less than it requests. */
export function amountsOf(quantities: Quantities | undefined): Amounts {
  return new Map(
    Object.entries(quantities ?? {}).map(([name, quantity]) => {
      const unit = name === 'cpu' ? nanosOfMilli : nanosOfOne;
      const amount = (nanosOf(quantity) + unit - 1n) / unit;
      return [name, Number(amount > maxAmount ? maxAmount : amount)];
    }),
  );
}

/**
 * Returns the largest amounts that a pod requests at any time, with its overhead. For each resource, this is
 * the larger of two sums: all containers with all sidecars, or an init container with the sidecars that
 * started before it. (k8s.io/component-helpers/resource, PodRequests)
 * @param missing the amounts for a container that does not request these resources
 */
export function podRequests(spec: PodSpec, missing: Amounts): Amounts {
  const { containers = [], initContainers = [], overhead } = spec;
  const of = ({ resources }: Container): Amounts => {
    const requested = amountsOf(resources?.requests);
    return missing.size === 0 ? requested : new Map([...missing, ...requested]);
  };
  let sidecars: Amounts = new Map();
  let maxStart: Amounts = new Map();
  for (const container of initContainers) {
    const atOnce = combine(sidecars, of(container), add);
    if (container.restartPolicy === 'Always') sidecars = atOnce;
    maxStart = combine(maxStart, atOnce, Math.max);
  }
  const running = containers.map(of).reduce((sum, one) => combine(sum, one, add), sidecars);
  const ofContainers = combine(running, maxStart, Math.max);
  // A request of the whole pod replaces those of its containers.
  const whole = spec.resources
    ? new Map([...ofContainers, ...amountsOf(spec.resources.requests)])
    : ofContainers;
  return combine(whole, amountsOf(overhead), add);
}

/**
 * Like `podRequests`. While a pod is resized, it holds the larger of its old and new amounts, unless its node
 * has refused the new ones for good.
 */
export function heldRequests(
  { spec = { containers: [] }, status }: Pick<Pod, 'spec' | 'status'>,
  missing: Amounts,
): Amounts {
  const wanted = podRequests(spec, missing);
  if (!status?.containerStatuses?.[0]?.resources) return wanted;
  const statuses = [...status.containerStatuses, ...(status.initContainerStatuses ?? [])];
  const reported = (one: Container): Container => ({
    ...one,
    resources: statuses.find(({ name }) => name === one.name)?.resources ?? one.resources,
  });
  const containers = {
    containers: spec.containers.map(reported),
    initContainers: spec.initContainers?.map(reported),
  };
  const applied = podRequests(
    { ...spec, ...containers, resources: status.resources ?? spec.resources },
    missing,
  );
  const isRefused = status.conditions?.some(
    ({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible',
  );
  return isRefused ? applied : combine(wanted, applied, Math.max);
}

function combine(a: Amounts, b: Amounts, both: (first: number, second: number) => number): Amounts {
  if (b.size === 0) return a;
  const result = new Map(a);
  for (const [name, amount] of b) result.set(name, both(result.get(name) ?? 0, amount));
  return result;
}

function add(a: number, b: number): number {
  return a + b;
}
