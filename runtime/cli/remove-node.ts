/** `trivet remove-node`: removes a node from the cluster for good. The command can run on any member. */

import { type AdminClient, type AgentAddress, connectAdmin } from '../admin/client.ts';
import { formatCosts, noCosts, readCosts, saveVolumes, type VolumeCosts } from './volume-costs.ts';
import { CommandError } from './words/command-error.ts';

export interface RemoveNodeOptions {
  readonly agent: AgentAddress;
  readonly force: boolean;
  readonly loseVolumes: boolean;
  readonly json: boolean;
}

/**
 * The agent waits until the node is removed, or gives up after `removalMilliseconds`. This client's limit is
 * longer, so that the agent's answer still arrives.
 */
const timeoutMilliseconds = 90_000;

export async function removeNodeCommand(
  node: string,
  { agent, force, loseVolumes, json }: RemoveNodeOptions,
): Promise<void> {
  const client = await connectAdmin(agent);
  const remove = async () => {
    const volumes = await checkVolumes(client, node, { force, loseVolumes, json });
    return { ...(await client.request('node.remove', { node, force }, { timeoutMilliseconds })), volumes };
  };
  const answer = await remove().finally(() => client.close());
  if (json)
    process.stdout.write(`${JSON.stringify({ ...answer, volumes: answer.volumes ?? noCosts }, null, 2)}\n`);
  else process.stdout.write(formatCosts(answer.volumes ?? noCosts));
  if (!answer.done) {
    throw new CommandError(
      `${answer.name} is going to be removed, but its role could not be handed over yet. The removal continues automatically: trivet status shows when the node is gone. If the machine is lost or stolen: trivet remove-node ${answer.id} --force`,
    );
  }
  if (!json) {
    const advice = adviseOnDisks(answer.volumes);
    process.stdout.write(
      `${answer.name} (${answer.id}) was removed. Its key is refused by every node. ${advice} The cluster's CA is replaced (trivet ca status), so unused tokens are void.\n`,
    );
  }
}

function adviseOnDisks(costs: VolumeCosts | null): string {
  if (costs === null)
    return 'Its disks may have the only copy of a volume, so keep them until you have checked "trivet volumes".';
  if (costs.lost.length === 0) return 'To use the machine again, give it a factory reset.';
  return 'Its disks still have that data, so keep them: a running machine takes the volumes from a disk that you connect.';
}

/** Returns null if the volumes are unknown. */
async function checkVolumes(
  client: AdminClient,
  text: string,
  options: Omit<RemoveNodeOptions, 'agent'>,
): Promise<VolumeCosts | null> {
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
  const costs = await (options.force
    ? readCosts(client, status, node.name)
    : saveVolumes(client, status, node.name, options));
  // A removal erases nothing, so the operator can still get the data from the disks.
  if (costs === null)
    process.stderr.write(`trivet: warning: the volumes of ${node.name} could not be checked.\n`);
  return costs;
}
