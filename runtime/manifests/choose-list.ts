/**
 * Decides whether the list in this machine's image counts. During an update, machines have different images,
 * and only the list of the highest version counts. Pure.
 */
import type { SystemFacts } from '../rollout/system-facts.ts';
import { compareVersions } from '../updates/version-order.ts';

export interface OwnList {
  /** The image's name and version. */
  readonly name: string;
  readonly version: string;
  /** The hash of its list. */
  readonly hash: string;
}

/**
 * @param published the facts that this machine has published; null if it has not done so yet
 * @param others the facts of the other machines
 */
export function isInForce(
  own: OwnList,
  published: SystemFacts | null,
  others: readonly SystemFacts[],
): boolean {
  // A version on trial can still fail. Its list must not replace the one of the version before it.
  if (published?.version !== own.version || published.state === 'trial') return false;
  return !others.some((other) => {
    if (other.state === 'trial') return false;
    // Another image without manifests says nothing about this list. A newer version of the same image does.
    if (other.name !== own.name && other.manifests === undefined) return false;
    const order = compareVersions(other.version, own.version);
    // If two images have the same version but different lists, any fixed choice is good: otherwise, each new
    // leader would delete the objects of the other list.
    return order > 0 || (order === 0 && (other.manifests ?? '') > own.hash);
  });
}
