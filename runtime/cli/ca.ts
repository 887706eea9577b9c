/** `trivet ca`: shows and replaces the cluster's certificate authority. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { AuthorityAnswer } from '../admin/protocol.ts';
import { usageError } from './words/command-error.ts';

export interface AuthorityOptions {
  readonly agent: AgentAddress;
  readonly json: boolean;
}

export async function authorityCommand(operation: string, { agent, json }: AuthorityOptions): Promise<void> {
  if (operation !== 'status' && operation !== 'rotate')
    throw usageError(`ca ${operation}: there is no such action; use status or rotate.`);
  const answer = await askAgent(agent, 'ca', { action: operation });
  process.stdout.write(`${json ? JSON.stringify(answer, null, 2) : formatAuthority(answer)}\n`);
}

export function formatAuthority({ authority, waitingFor }: AuthorityAnswer): string {
  const lines = [`authority: ${authority}`];
  if (waitingFor === null) lines.push('the only CA in force: every node has a certificate from it');
  else if (waitingFor.length === 0)
    lines.push(
      'replaces an earlier CA, which will be removed soon: every node has a certificate from the new one',
    );
  else
    lines.push(
      `replaces an earlier CA as soon as these nodes have a new certificate: ${waitingFor.join(', ')} (switch on nodes that are off, and remove lost ones: trivet remove-node)`,
    );
  return lines.join('\n');
}
