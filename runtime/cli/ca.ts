/** `trivet ca`: shows and replaces the cluster's certificate authority. */

import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { AuthorityAnswer } from '../admin/protocol.ts';
import { formatSeconds, readTtl } from './token.ts';
import type { Input } from './words/command.ts';
import { usageError } from './words/command-error.ts';

export async function authorityCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = ''] = input.args;
  const overlap = input.text('overlap');
  if (operation !== 'status' && operation !== 'rotate' && operation !== 'retire')
    throw usageError(`ca ${operation}: there is no such action; use status, rotate or retire.`);
  const isAtOnce = operation !== 'rotate' || /^0[smhd]?$/.test(overlap ?? '');
  const overlapSeconds = isAtOnce ? undefined : readTtl(overlap ?? '7d', '--overlap');
  const answer = await askAgent(agent, 'ca', { action: operation, overlapSeconds });
  if (!isAtOnce && answer.overlapSeconds === undefined)
    process.stderr.write(
      'trivet: there is no overlap, because a node was just removed. Create kubeconfigs again now.\n',
    );
  process.stdout.write(`${input.flag('json') ? JSON.stringify(answer, null, 2) : formatAuthority(answer)}\n`);
}

export function formatAuthority({ authority, waitingFor, overlapSeconds }: AuthorityAnswer): string {
  const lines = [`authority: ${authority}`];
  if (waitingFor === null)
    lines.push(`${overlapSeconds ? '' : 'the only CA in force: '}every node has a certificate from it`);
  else if (waitingFor.length === 0)
    lines.push(
      'replaces an earlier CA, which will be removed soon: every node has a certificate from the new one',
    );
  else
    lines.push(
      `replaces an earlier CA as soon as these nodes have a new certificate: ${waitingFor.join(', ')} (switch on nodes that are off, and remove lost ones: trivet remove-node)`,
    );
  if (overlapSeconds)
    lines.push(
      `the earlier CA stays valid for ${formatSeconds(overlapSeconds)}, or until trivet ca retire. Before that, create kubeconfigs again, and restart pods that use the API`,
    );
  return lines.join('\n');
}
