/**
 * Orders the services that run once, and those that wait for them. The cluster does this for the hooks of
 * charts already, so they become the hooks of one Helm release. Pure.
 */
import {
  composeHelmRelease,
  helmReleaseAnnotation,
  hookAnnotation,
} from '../../../../../runtime/components/manifests/objects/annotations.ts';
import { sharingAnnotation } from '../../../../../runtime/kubernetes/controllers/writers/one-writer.ts';
import type { Conversion } from './conversion.ts';
import { dependenciesOf, type PodGroup, servicesNeededBy } from './pod-groups.ts';

interface Position {
  /** The number of one-time services that must have run one after another. */
  readonly depth: number;
  /** 0: before the waiting services, 1: one of them, 2: after them. */
  readonly stage: 0 | 1 | 2;
}

/** Returns the annotations of each workload. */
export function orderOneTime(
  conversion: Conversion,
  groups: ReadonlyMap<string, PodGroup>,
): (group: PodGroup) => object {
  const positions = new Map<PodGroup, Position>();
  const positionOf = (group: PodGroup): Position => {
    const known = positions.get(group);
    if (known !== undefined) return known;
    // Services that share a pod can make a cycle of pods.
    positions.set(group, { depth: 0, stage: 0 });
    const before = group.members
      .flatMap(({ service }) => dependenciesOf(service).flatMap((key) => groups.get(key) ?? []))
      .map((other) => ({ ...positionOf(other), runsOnce: other.runsOnce }));
    const depth = Math.max(0, ...before.map((one) => one.depth + Number(one.runsOnce)));
    const isLate = before.some(({ stage }) => stage > 0);
    if (!group.runsOnce && before.some(({ stage, runsOnce }) => stage === 2 && runsOnce))
      conversion.warn(
        [...group.leader.at, 'depends_on'],
        'the service starts without waiting for a one-time service that itself follows a waiting service. Join the one-time services.',
      );
    const position: Position = { depth, stage: group.runsOnce ? (isLate ? 2 : 0) : depth > 0 ? 1 : 0 };
    positions.set(group, position);
    return position;
  };
  const release = { [helmReleaseAnnotation]: `${conversion.site.namespace}/${composeHelmRelease}` };
  return (group) => {
    const { depth, stage } = positionOf(group);
    if (!group.runsOnce) return stage === 1 ? release : {};
    const events = stage === 2 ? 'post-install,post-upgrade' : 'pre-install,pre-upgrade';
    return { ...release, [hookAnnotation]: events, 'helm.sh/hook-weight': String(depth) };
  };
}

/**
 * Returns the annotation that says which services may write to a volume beside this one. A one-time service
 * stops the others, except those that it depends on, directly or not.
 */
export function sharingOf(group: PodGroup, groups: ReadonlyMap<string, PodGroup>): object {
  if (group.members.some(({ extension }) => extension.sharesVolumes)) return { [sharingAnnotation]: 'true' };
  const names = group.runsOnce ? servicesNeededBy(group, groups) : [];
  return names.length === 0 ? {} : { [sharingAnnotation]: names.join(',') };
}
