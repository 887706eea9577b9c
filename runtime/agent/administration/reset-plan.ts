/**
 * Lists what a factory reset of this machine would delete, and whether the cluster keeps its quorum. Pure.
 */
import type { ClusterStatus, ResetAnswer } from '../../admin/protocol.ts';

/**
 * @param hasSecret whether the machine's configuration has a secret or token with which the machine could
 *   join again after the reset
 */
export function planReset(status: ClusterStatus, hasSecret: boolean): ResetAnswer['plan'] {
  const isMember = status.self.state === 'member';
  return {
    name: status.self.name,
    losses: [
      'everything on its data partition and on its disks for volumes and images, and its identity: it comes back as a new machine',
      ...(isMember ? ["its copy of the cluster's data"] : []),
      ...(isMember && !hasSecret
        ? [
            'its way back into the cluster: the secret was taken out of its configuration when it became a member. Write the secret into the configuration again (cluster.secret in trivet.yaml on the boot partition), or a token',
          ]
        : []),
    ],
    quorum: isMember ? explainQuorum(status) : 'This machine is not in a cluster.',
  };
}

/**
 * Says what happens to the cluster while this machine is off. Null in three cases: the cluster keeps its
 * quorum, it has already lost its quorum, or this machine is its only voter.
 */
export function explainQuorumLoss({ nodes, self, leader }: ClusterStatus): string | null {
  const voters = nodes.filter((node) => node.role === 'voter');
  const others = voters.filter((node) => node.id !== self.id);
  const remaining = others.filter((node) => node.online).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const isNeeded = others.length > 0 && others.length < voters.length && remaining < quorum;
  if (!isNeeded || leader === null) return null;
  return `Without this machine, ${remaining} of ${voters.length} voters remain, but ${quorum} are needed: the cluster would stop until the machine is back.`;
}

function explainQuorum({ nodes, self, leader }: ClusterStatus): string {
  const voters = nodes.filter((node) => node.role === 'voter');
  const others = voters.filter((node) => node.id !== self.id);
  if (leader === null) {
    return 'There is no quorum now: this machine may have the only copy of the newest data.';
  }
  if (others.length === voters.length) return 'The quorum is kept: this machine does not vote.';
  if (others.length === 0) return 'This machine is the only voter: the cluster and all its data are lost.';
  const remaining = others.filter((node) => node.online).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const count = `${remaining} of ${voters.length} voters remain, ${quorum} are needed`;
  return remaining >= quorum
    ? `The quorum is kept: ${count}.`
    : `The quorum is lost: ${count}. Switch on the other voters first.`;
}
