/**
 * The requests and limits of a whole pod: their totals, defaults and checks.
 * (k8s.io/component-helpers/resource) Pure.
 */
import { compareQuantities, type Quantities } from '../../../../api/quantities.ts';
import type { Container, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, invalidValue, notSupported } from '../../field-errors.ts';
import { inList, when } from '../../meta/field-checks.ts';
import { addQuantities, maxQuantities } from '../../quota/amounts.ts';
import { checkResourceName, isHugePages } from '../resource-names.ts';
import { checkRequirements } from '../resource-requirements.ts';

type List = 'requests' | 'limits';

/** An empty `resources`, which many charts write, counts as absent. */
export function hasPodResources({ resources }: PodSpec): boolean {
  return resources !== undefined && Object.keys({ ...resources.requests, ...resources.limits }).length > 0;
}

/** Returns the pod's own amounts, else those of its containers, plus the pod's overhead. */
export function podTotal(spec: PodSpec, list: List): Quantities {
  const total = { ...containersTotal(spec, list), ...spec.resources?.[list] };
  // Add no overhead to a limit that is not set, because the pod then has no limit.
  return addQuantities(
    total,
    only(spec.overhead, (name) => list === 'requests' || total[name] !== undefined),
  );
}

/**
 * Returns the largest amount of each resource that the containers need at any time. The peak is reached
 * either when all containers and sidecars run, or when an init container runs together with the sidecars that
 * started before it.
 */
function containersTotal({ containers, initContainers = [] }: PodSpec, list: List): Quantities {
  const of = ({ resources }: Container): Quantities => resources?.[list] ?? {};
  let sidecars: Quantities = {};
  let maxStart: Quantities = {};
  for (const container of initContainers) {
    const atOnce = addQuantities(of(container), sidecars);
    if (container.restartPolicy === 'Always') sidecars = atOnce;
    maxStart = maxQuantities(maxStart, atOnce);
  }
  return maxQuantities((containers ?? []).map(of).reduce(addQuantities, sidecars), maxStart);
}

/** A pod with limits requests what its containers request, or else its limits. Not for templates. */
export function setPodResourcesDefaults(spec: PodSpec): PodSpec {
  if (!hasPodResources(spec)) return spec;
  const own = spec.resources ?? {};
  const pages = only(containersTotal(spec, 'limits'), (name) => isHugePages(name) && !own.requests?.[name]);
  const limits = { ...pages, ...own.limits };
  if (Object.keys(limits).length === 0) return spec;
  const requests = {
    ...only(limits, isOfPods),
    ...only(containersTotal(spec, 'requests'), isResizable),
    ...own.requests,
  };
  return { ...spec, resources: { ...own, limits, requests } };
}

export function checkPodResources(spec: PodSpec, field: string): readonly FieldError[] {
  if (spec.resources === undefined) return [];
  if (spec.os?.name === 'windows') return [forbiddenField(field, 'may not be set for a windows pod')];
  const { claims, limits = {}, requests = {} } = spec.resources;
  const checkCovered = (list: List, own: Quantities) =>
    exceeding(containersTotal(spec, list), own).map(([name, total]) =>
      invalidValue(
        `${field}.${list}[${name}]`,
        own[name],
        `must be greater than or equal to aggregate container ${list} of ${total}`,
      ),
    );
  return [
    ...when(
      claims !== undefined,
      forbiddenField(`${field}.claims`, 'claims may not be set for Resources at pod-level'),
    ),
    ...checkRequirements({ limits, requests }, field, [], checkPodResourceName),
    ...checkCovered('requests', requests),
    ...checkCovered('limits', only(limits, isHugePages)),
    ...inList(spec.containers, `${field}.containers`, ({ resources }, at) =>
      exceeding(resources?.limits ?? {}, limits).map(([name, limit]) =>
        invalidValue(
          `${at}[${name}].limits`,
          limit,
          `must be less than or equal to pod limits of ${limits[name]}`,
        ),
      ),
    ),
  ];
}

function checkPodResourceName(name: string, field: string): readonly FieldError[] {
  const errors = checkResourceName(name, field);
  return errors.length > 0 || isOfPods(name)
    ? errors
    : [notSupported(field, name, ['cpu', 'hugepages-', 'memory'])];
}

export function isResizable(name: string): boolean {
  return name === 'cpu' || name === 'memory';
}

function isOfPods(name: string): boolean {
  return isResizable(name) || isHugePages(name);
}

function exceeding(amounts: Quantities, bounds: Quantities): readonly (readonly [string, string])[] {
  return Object.entries(amounts).filter(
    ([name, amount]) => Object.hasOwn(bounds, name) && compareQuantities(amount, bounds[name]) > 0,
  );
}

function only(amounts: Quantities | undefined, isKept: (name: string) => boolean): Quantities {
  return Object.fromEntries(Object.entries(amounts ?? {}).filter(([name]) => isKept(name)));
}
