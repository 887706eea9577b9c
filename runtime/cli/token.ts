/** `trivet token`: creates, lists and revokes one-time tokens. It works on any member. */

import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { AdminParams } from '../admin/methods.ts';
import type { TokensAnswer } from '../admin/protocol.ts';
import type { Input } from './words/command.ts';
import { usageError } from './words/command-error.ts';

export async function tokenCommand(agent: AgentAddress, input: Input): Promise<void> {
  const answer = await askAgent(agent, 'token', readParams(input));
  process.stdout.write(`${input.flag('json') ? JSON.stringify(answer, null, 2) : formatAnswer(answer)}\n`);
}

function readParams(input: Input): AdminParams<'token'> {
  const [operation = '', id] = input.args;
  const [ttl = '', role = ''] = [input.text('ttl'), input.text('role')];
  if ((operation === 'create' || operation === 'list') && id !== undefined)
    throw usageError(`Usage: trivet token ${operation}, without "${id}"`);
  switch (operation) {
    case 'create':
      if (role !== 'voter' && role !== 'spare') throw usageError(`--role ${role}: it must be voter or spare`);
      return { action: 'create', ttlSeconds: readTtl(ttl), role };
    case 'list':
      return { action: 'list' };
    case 'revoke':
      if (id === undefined)
        throw usageError('Usage: trivet token revoke ID (trivet token list shows the ids)');
      return { action: 'revoke', id };
    default:
      throw usageError(`token ${operation}: there is no such action; use create, list, revoke.`);
  }
}

const unitSeconds = { s: 1, m: 60, h: 3_600, d: 86_400 } as const;

/**
 * Converts a text such as 90s, 30m, 1h or 7d to seconds. Throws a usage error for any other text, for zero,
 * and for more than 365 days.
 */
export function readTtl(text: string, option = '--ttl'): number {
  const [, digits, unit] = /^(\d{1,6})([smhd])$/.exec(text) ?? [];
  const seconds = Number(digits) * unitSeconds[unit as keyof typeof unitSeconds];
  if (seconds >= 1 && seconds <= 365 * unitSeconds.d) return seconds;
  throw usageError(
    `${option} ${text}: it must be a number above zero with s, m, h or d, such as 30m, and at most 365d`,
  );
}

/**
 * Returns a new token alone, so that scripts can use the output. Without a new token, returns one line for
 * each token.
 */
export function formatAnswer({ created, tokens }: TokensAnswer): string {
  if (created !== null) return created.token;
  if (tokens.length === 0) return 'There are no tokens.';
  return tokens
    .map(({ id, role, usedBy, expiresInSeconds, issuedBy }) => {
      const issuer = issuedBy ? `, issued by ${issuedBy}` : '';
      if (usedBy !== null) return `${id}  ${role}  used by ${usedBy}${issuer}`;
      const left = expiresInSeconds === 0 ? 'expired' : `valid for ${formatSeconds(expiresInSeconds)}`;
      return `${id}  ${role}  unused, ${left}${issuer}`;
    })
    .join('\n');
}

export function formatSeconds(seconds: number): string {
  const minutes = Math.ceil(seconds / 60);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}
