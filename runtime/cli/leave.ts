/**
 * `trivet leave`: removes a machine from its cluster for good, and then resets it. Without `--confirm`, it
 * only lists what would be lost.
 */
import { type AdminClient, type AgentAddress, connectAdmin } from '../admin/client.ts';
import { formatReset } from './reset.ts';
import { CommandError } from './words/command-error.ts';

export interface LeaveOptions {
  readonly agent: AgentAddress;
  readonly confirm: string | null;
  readonly json: boolean;
}

/** Time limit for the removal. The agent gives up earlier, and says why. */
const removalMilliseconds = 90_000;

export async function leaveCommand({ agent, confirm, json }: LeaveOptions): Promise<void> {
  const client = await connectAdmin(agent);
  try {
    const { plan } = await client.request('system.reset');
    if (confirm !== null && confirm !== plan.name)
      throw new CommandError(
        `"${confirm}" is not the name of this machine, which is "${plan.name}". Nothing was done.`,
      );
    if (confirm !== null) await removeFromCluster(client);
    const answer = await client.request('system.reset', confirm === null ? {} : { confirm });
    process.stdout.write(json ? `${JSON.stringify(answer, null, 2)}\n` : formatReset(answer));
    if (!answer.done)
      throw new CommandError(`Nothing was done. To go on: trivet leave --confirm ${plan.name}`);
  } finally {
    client.close();
  }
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
