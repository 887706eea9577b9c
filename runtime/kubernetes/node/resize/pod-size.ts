/** The resources of a pod and of its containers, which can change while it runs. Pure. */
import type { Container, Pod, ResourceRequirements } from '../../api/schemas/generated/types/api-core-v1.ts';

export interface PodSize {
  readonly pod: ResourceRequirements | undefined;
  readonly containers: ReadonlyMap<string, ResourceRequirements>;
}

export interface Postponed {
  /** `Infeasible` if the pod would not even fit on the empty node. */
  readonly reason: 'Deferred' | 'Infeasible';
  readonly message: string;
}

/** A resize has two steps: the node allocates the new size, and then applies it to the cgroups. */
export interface Sizing {
  /** The pod's generation at the time of the observation. */
  readonly generation: number | undefined;
  readonly allocated: PodSize;
  readonly applied: PodSize;
  /** Why the size in the API is not allocated. */
  readonly postponed: Postponed | null;
  /** Null if `allocated` is applied. `error` is '' before the first try. */
  readonly due: { readonly error: string; readonly inMilliseconds: number } | null;
}

export function wantedSize({ spec }: Pod): PodSize {
  const all = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return {
    pod: spec?.resources,
    containers: new Map(all.map(({ name, resources = {} }) => [name, resources])),
  };
}

/** Returns the size in the pod's status; null if no node has reported one. */
export function reportedSize({ status }: Pod): PodSize | null {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  if (all.length === 0 || all.some(({ resources }) => resources === undefined)) return null;
  return {
    pod: status?.resources,
    containers: new Map(all.map(({ name, resources = {} }) => [name, resources])),
  };
}

export function withSize(pod: Pod, size: PodSize): Pod {
  const { spec = { containers: [] } } = pod;
  const sized = (one: Container): Container => ({ ...one, resources: size.containers.get(one.name) });
  const containers = {
    containers: spec.containers.map(sized),
    initContainers: spec.initContainers?.map(sized),
  };
  return { ...pod, spec: { ...spec, ...containers, resources: size.pod } };
}

/** Returns the amounts whose change restarts the container, as text; '' if there are none. */
export function fixedAmounts({ spec }: Pod, { resizePolicy = [], resources }: Container): string {
  return resizePolicy
    .filter(({ restartPolicy }) => restartPolicy === 'RestartContainer')
    .map(({ resourceName: name }) =>
      [name, resources?.requests?.[name], resources?.limits?.[name] ?? spec?.resources?.limits?.[name]].join(
        ':',
      ),
    )
    .toSorted()
    .join(' ');
}
