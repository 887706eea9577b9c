/** Tells from the settings and the members alone whether new claims may become replicated. */
import { isLocalNode } from '../../../base/local-node.ts';
import type { NodeServices } from '../../component.ts';

/** A failover needs a quorum without the lost machine. */
export const minMembers = 3;

/** While the members are unknown, the answer is yes, because `plan-class.ts` can still choose `local`. */
export function mayReplicate({ config, members }: Pick<NodeServices, 'config' | 'members'>): boolean {
  const { addons, cluster } = config();
  if (isLocalNode || addons.storage?.enabled === false) return false;
  return Math.max(cluster.expect, members.known()?.length ?? minMembers) >= minMembers;
}
