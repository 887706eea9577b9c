/**
 * `trivet leave`: removes a machine from its cluster for good, and then resets it. Without `--confirm`, it
 * only lists what would be lost.
 */
import type { AdminClient, AgentAddress } from '../admin/client.ts';
import { resetCommand } from './reset.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

/** Time limit for the removal. The agent gives up earlier, and says why. */
const removalMilliseconds = 90_000;

export function leaveCommand(agent: AgentAddress, input: Input): Promise<void> {
  return resetCommand(agent, input, removeFromCluster);
}

/**
 * Removes this machine from its cluster. Does nothing if the machine is not a member, or is the only member.
 */
export async function removeFromCluster(client: AdminClient): Promise<void> {
  const { self, nodes } = await client.request('status');
  if (self.state !== 'member' || nodes.length === 1) return;
  const { done } = await client.request(
    'node.remove',
    { node: self.id, force: false },
    { timeoutMilliseconds: removalMilliseconds },
  );
  if (done) return;
  throw new CommandError(
    `${self.name} is leaving, but its role could not be handed over yet. Repeat the command in a minute, or see trivet status.`,
  );
}
