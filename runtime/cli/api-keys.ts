/**
 * `trivet api-keys`: shows and replaces the keys that encrypt Secrets and sign the tokens of service
 * accounts.
 */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ApiKeysAnswer } from '../admin/protocol.ts';
import type { Input } from './words/command.ts';
import { usageError } from './words/command-error.ts';

export async function apiKeysCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = ''] = input.args;
  if (operation !== 'status' && operation !== 'rotate' && operation !== 'retire')
    throw usageError(`api-keys ${operation}: there is no such action; use status, rotate or retire.`);
  const answer = await askAgent(agent, 'api-keys', { action: operation });
  process.stdout.write(`${input.flag('json') ? JSON.stringify(answer, null, 2) : formatApiKeys(answer)}\n`);
}

export function formatApiKeys({ secrets, earlier, waitingFor, earlierTokenKeys }: ApiKeysAnswer): string {
  const kept = earlier === 1 ? '1 earlier key is kept' : `${earlier} earlier keys are kept`;
  const lines = [`secrets:   encrypted with ${secrets}; ${kept}`];
  if (waitingFor === null)
    lines.push('this key is in force, and will also encrypt the Secrets that still use an earlier key');
  else if (waitingFor.length === 0)
    lines.push('a new key will replace this one soon: every node knows the new key');
  else
    lines.push(
      `a new key is not used yet, because these nodes do not know it: ${waitingFor.join(', ')} (switch on nodes that are off, and remove lost ones: trivet remove-node)`,
    );
  if (earlierTokenKeys)
    lines.push('tokens that earlier keys have signed stay valid until: trivet api-keys retire');
  return lines.join('\n');
}
