/** `trivet remove-node`: removes a node from the cluster for good. The command can run on any member. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { CommandError } from './words/command-error.ts';

export interface RemoveNodeOptions {
  readonly agent: AgentAddress;
  readonly force: boolean;
  readonly json: boolean;
}

/**
 * The agent waits until the node is removed, or gives up after `removalMilliseconds`. This client's limit is
 * longer, so that the agent's answer still arrives.
 */
const timeoutMilliseconds = 90_000;

export async function removeNodeCommand(
  node: string,
  { agent, force, json }: RemoveNodeOptions,
): Promise<void> {
  const answer = await askAgent(agent, 'node.remove', { node, force }, { timeoutMilliseconds });
  if (json) process.stdout.write(`${JSON.stringify(answer, null, 2)}\n`);
  if (!answer.done) {
    throw new CommandError(
      `${answer.name} is going to be removed, but its role could not be handed over yet. The removal continues automatically: trivet status shows when the node is gone. If the machine is lost or stolen: trivet remove-node ${answer.id} --force`,
    );
  }
  if (!json) {
    process.stdout.write(
      `${answer.name} (${answer.id}) was removed. Its key is refused by every node; to use the machine again, give it a factory reset. The cluster's CA is replaced (trivet ca status), so unused tokens are void.\n`,
    );
  }
}
