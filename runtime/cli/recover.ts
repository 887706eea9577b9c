/**
 * `trivet recover`: lists what is lost if this node starts a new cluster with its own data. The node starts
 * the new cluster only if `--confirm` names the old cluster.
 */

import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { RecoverAnswer } from '../admin/protocol.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

export async function recoverCommand(agent: AgentAddress, input: Input): Promise<void> {
  const params = { confirm: input.text('confirm') };
  const answer = await askAgent(agent, 'recover', params, { timeoutMilliseconds: 120_000 });
  process.stdout.write(input.flag('json') ? `${JSON.stringify(answer, null, 2)}\n` : formatAnswer(answer));
  if (!answer.done) {
    const { clusterName } = answer.plan;
    throw new CommandError(`Nothing was done. To go on, repeat the command with --confirm ${clusterName}`);
  }
}

function formatAnswer({ done, plan }: RecoverAnswer): string {
  const { clusterName, clusterId, log, notReachable, warnings } = plan;
  const lines = [
    `cluster:   ${clusterName} (${clusterId})`,
    `this node: holds everything up to log entry ${log.index} of term ${log.term}`,
    `offline:   ${notReachable.join(', ') || 'none'}`,
    ...warnings.map((warning) => `warning:   ${warning}`),
    ...(done ? ['The agent starts again and begins a new cluster with this data; see trivet status.'] : []),
  ];
  return `${lines.join('\n')}\n`;
}
