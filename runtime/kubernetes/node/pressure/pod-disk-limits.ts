/** Finds pods that exceed their limits for disk space. (pkg/kubelet/eviction: localStorageEviction) Pure. */
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podUsage } from '../../apiserver/kinds/quota/pod-usage.ts';
import { bytesOf } from '../container/resources.ts';

export interface PodDiskUse {
  /** The size of each container's writable layer and logs together, by the container's name. */
  readonly containers: ReadonlyMap<string, number>;
  /**
   * The size of each `emptyDir` volume that is on the disk, by the volume's name. '' has the pod's other
   * files.
   */
  readonly volumes: ReadonlyMap<string, number>;
}

const resource = 'ephemeral-storage';

/** Returns whether the pod has any limit for disk space, so that its use must be measured. */
export function hasDiskLimit({ spec }: Pod): boolean {
  const hasLimit = limitable({ spec }).some(({ resources }) => resources?.limits?.[resource] !== undefined);
  return hasLimit || (spec?.volumes ?? []).some(({ emptyDir }) => isLimited(emptyDir));
}

/** Returns null if the pod is within its limits, otherwise a message that names the exceeded limit. */
export function exceededDiskLimit({ spec }: Pod, { containers, volumes }: PodDiskUse): string | null {
  for (const { name, emptyDir } of spec?.volumes ?? []) {
    if (isLimited(emptyDir) && (volumes.get(name) ?? 0) > bytesOf(emptyDir?.sizeLimit))
      return `Usage of EmptyDir volume "${name}" exceeds the limit "${emptyDir?.sizeLimit}".`;
  }
  const limits = limitable({ spec }).map(({ name, resources }) => ({
    name,
    limit: resources?.limits?.[resource],
  }));
  for (const { name, limit } of limits) {
    if (bytesOf(limit) > 0 && (containers.get(name) ?? 0) > bytesOf(limit))
      return `Container ${name} exceeded its local ephemeral storage limit "${limit}".`;
  }
  const total = bytesOf(podUsage({ spec }, 0)[`limits.${resource}`]);
  const used = [...containers.values(), ...volumes.values()].reduce((sum, bytes) => sum + bytes, 0);
  // If a main container has no limit, the whole pod has none either.
  const isUnlimited = spec?.containers.some(({ resources }) => bytesOf(resources?.limits?.[resource]) === 0);
  if (isUnlimited || used <= total) return null;
  return `Pod ephemeral local storage usage exceeds the total limit of containers ${total}.`;
}

function limitable({ spec }: Pod): readonly Container[] {
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
}

/**
 * Returns whether this agent must enforce the volume's limit. For volumes in memory, the kernel enforces it.
 */
function isLimited(emptyDir: NonNullable<NonNullable<Pod['spec']>['volumes']>[number]['emptyDir']): boolean {
  return emptyDir?.sizeLimit !== undefined && !emptyDir.medium && bytesOf(emptyDir.sizeLimit) > 0;
}
