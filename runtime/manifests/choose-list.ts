/**
 * Decides which machine's manifests count. During an update, machines have different images, and only the
 * manifests of the highest version count. Pure.
 */
import type { SystemFacts } from '../rollout/system-facts.ts';
import { compareVersions } from '../updates/version-order.ts';

/** Returns the facts of a machine whose manifests count; null if there is none. */
export function chooseList(machines: readonly SystemFacts[]): SystemFacts | null {
  // A version on trial can still fail. Its list must not replace the one of the version before it.
  const proved = machines.filter(({ state }) => state !== 'trial');
  const candidates = proved.filter(({ manifests }) => manifests !== undefined);
  return candidates.find((one) => !proved.some((other) => replaces(other, one))) ?? null;
}

function replaces(other: SystemFacts, one: SystemFacts): boolean {
  // Another image without manifests says nothing about this list. A newer version of the same image does.
  if (other.name !== one.name && other.manifests === undefined) return false;
  const order = compareVersions(other.version, one.version);
  // If two images have the same version but different lists, any fixed choice is good: otherwise, each new
  // leader would delete the objects of the other list.
  return order > 0 || (order === 0 && (other.manifests ?? '') > (one.manifests ?? ''));
}
