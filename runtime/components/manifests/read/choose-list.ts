/**
 * Decides which machine's manifests the cluster applies. During an update, machines have different images,
 * and only the manifests of the highest version are applied. Pure.
 */

import { compareVersions } from '../../../base/version-order.ts';
import type { SystemFacts } from '../../nodes/system-facts.ts';

/** Returns the facts of a machine whose manifests must be applied; null if there is no such machine. */
export function chooseList(machines: readonly SystemFacts[]): SystemFacts | null {
  // Ignore versions on trial: they can still fail, so their manifests must not replace the previous ones.
  const proved = machines.filter(({ state, isWitness }) => state !== 'trial' && !isWitness);
  const candidates = proved.filter(({ manifests }) => manifests !== undefined);
  return candidates.find((one) => !proved.some((other) => replaces(other, one))) ?? null;
}

function replaces(other: SystemFacts, one: SystemFacts): boolean {
  // A machine without manifests overrides `one` only if it runs a newer version of the same image.
  if (other.name !== one.name && other.manifests === undefined) return false;
  const order = compareVersions(other.version, one.version);
  // If two images have the same version but different manifests, the higher hash wins. The rule is arbitrary,
  // but it must be deterministic. Otherwise each new leader would delete the objects of the other image.
  return order > 0 || (order === 0 && (other.manifests ?? '') > (one.manifests ?? ''));
}
