/** `trivet remove-node`: removes a node from the cluster for good. The command can run on any member. */

import type { AdminClient } from '../admin/client.ts';
import { agentOf, localClusterBehind } from './commands/reach-node.ts';
import { openAgent } from './open-agent.ts';
import { printText } from './print.ts';
import { formatCosts, noCosts, readCosts, saveVolumes, type VolumeCosts } from './volume-costs.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

/**
 * The agent waits until the node is removed, or gives up after `removalMilliseconds`. This client's limit is
 * longer, so that the agent's answer still arrives.
 */
const timeoutMilliseconds = 90_000;

export async function removeNodeCommand(input: Input): Promise<void> {
  const [node = ''] = input.args;
  using client = await openAgent(agentOf(input));
  const volumes = await checkVolumes(client, node, input);
  const params = { node, force: input.flag('force') };
  const answer = await client.request('node.remove', params, { timeoutMilliseconds });
  printText(input, { ...answer, volumes: volumes ?? noCosts }, formatCosts(volumes ?? noCosts));
  if (!answer.done) {
    throw new CommandError(
      `${answer.name} is going to be removed, but its role could not be handed over yet. The removal continues automatically: trivet status shows when the node is gone. If the machine is lost or stolen: trivet remove-node ${answer.id} --force`,
    );
  }
  if (!input.flag('json')) {
    const advice = adviseOnDisks(volumes);
    process.stdout.write(
      `${answer.name} (${answer.id}) was removed. Its key is refused by every node. ${advice} The cluster's CA is replaced (trivet ca status), so unused tokens are void.\n`,
    );
  }
  if (localClusterBehind(input))
    process.stderr.write(
      'trivet: this computer’s ports can still lead to it, until "trivet machines off".\n',
    );
}

function adviseOnDisks(costs: VolumeCosts | null): string {
  if (costs === null)
    return 'Its disks may have the only copy of a volume, so keep them until you have checked "trivet volumes".';
  if (costs.lost.length === 0) return 'To use the machine again, give it a factory reset.';
  return 'Its disks still have that data, so keep them: a running machine takes the volumes from a disk that you connect.';
}

/** Returns null if the volumes are unknown. */
async function checkVolumes(client: AdminClient, text: string, input: Input): Promise<VolumeCosts | null> {
  const status = await client.request('status');
  const { nodes } = status;
  const named = nodes.filter(({ name }) => name === text);
  const [node, second] =
    named.length > 0 ? named : nodes.filter(({ id }) => text.length >= 4 && id.startsWith(text));
  // The agent refuses these requests, and says why.
  if (node === undefined || second !== undefined || nodes.length === 1) return noCosts;
  // A machine that has joined again after damage has the name and the volumes of its old entry.
  if (!node.online && nodes.some(({ name, online }) => online && name === node.name)) return noCosts;
  // A stolen machine is locked out at once, and must not take part in anything before that.
  const costs = await (input.flag('force')
    ? readCosts(client, status, node.name)
    : saveVolumes(client, status, node.name, {
        loseVolumes: input.flag('loseVolumes'),
        json: input.flag('json'),
      }));
  // A removal erases nothing, so the operator can still get the data from the disks.
  if (costs === null)
    process.stderr.write(`trivet: warning: the volumes of ${node.name} could not be checked.\n`);
  return costs;
}
