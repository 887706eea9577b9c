/** `trivet operators`: lists, adds and removes the operators of a running cluster. */

import { readFileSync, statSync } from 'node:fs';
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ValidParams } from '../admin/methods.ts';
import { messageOf } from '../base/message-of.ts';
import { previousVersion } from '../base/previous-version.ts';
import { operatorDirectory } from '../cluster/operator/key-directories.ts';
import { operatorFingerprint, provideOperatorKey } from '../cluster/operator/operator-key.ts';
import type { TeamAnswer } from '../cluster/team/protocol.ts';
import { decodeText } from '../config/decode-text.ts';
import { operatorSchema } from '../config/operators-schema.ts';
import { operatorRoles } from '../config/team.ts';
import { alignColumns } from './align-columns.ts';
import { canAsk, confirm } from './ask-person.ts';
import { printText } from './print.ts';
import { readTtl } from './token.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const maxKeyFileBytes = 16 * 1024;

export async function operatorsCommand(input: Input, agent: () => AgentAddress): Promise<void> {
  const [operation = 'list', ...words] = input.args;
  if (operation === 'key' && words.length === 0) return printOwnKey(input);
  const params = readParams(operation, words, input);
  const first = await askAgent(agent(), 'team', params);
  const { answer, failure } =
    params.action === 'remove' ? await settleIssued(input, agent, params, first) : { answer: first };
  printText(input, answer, `${formatOperators(answer)}\n`);
  warnOfMembers(answer);
  if (failure !== undefined) throw new CommandError(failure);
  if (params.action === 'add' && params.role === 'full' && params.lifetime === undefined)
    process.stderr.write(
      'trivet: this key opens a backup repository after the next backup: trivet backups run\n',
    );
}

/**
 * Gets a decision about the credentials that a removed operator has issued. The removal itself comes first,
 * because it may be urgent, and because the operator could otherwise issue more while the question is open.
 */
async function settleIssued(
  input: Input,
  agent: () => AgentAddress,
  removal: Extract<ValidParams<'team'>, { action: 'remove' }>,
  answer: TeamAnswer,
): Promise<{ readonly answer: TeamAnswer; readonly failure?: string }> {
  const { name, revokesIssued } = removal;
  const { credentials = [], areRevoked = false } = answer.issued ?? {};
  if (revokesIssued && !areRevoked)
    return {
      answer,
      failure: `${name} is removed, but nothing else is revoked, because a machine runs Trivet ${previousVersion}. That version records no issuers, so look through trivet operators, trivet kubeconfig --list and trivet token list, and end what ${name} has issued.`,
    };
  const unknown = answer.colleagues.filter(({ user, issuedBy }) => user !== null && issuedBy === undefined);
  if (unknown.length > 0)
    process.stderr.write(
      `trivet: these users have no recorded issuer, and stay valid: ${unknown.map((one) => one.name).join(', ')}. End one with: trivet kubeconfig --revoke NAME\n`,
    );
  if (credentials.length === 0) return { answer };
  const rows = credentials.map((one) => [`  ${one.kind}`, one.name, `issued by ${one.issuedBy ?? name}`]);
  process.stderr.write(
    `trivet: ${name} is removed. These credentials go back to ${name}, and are ${areRevoked ? 'revoked too' : 'still valid'}:\n${alignColumns(rows).join('\n')}\n`,
  );
  if (areRevoked || input.flag('keepIssued')) return { answer };
  if (!canAsk())
    return {
      answer,
      failure: `Repeat the command with --revoke-issued to end these credentials, or with --keep-issued.`,
    };
  if (!(await confirm('Revoke them?'))) return { answer };
  const wider = { ...removal, revokesIssued: true };
  return await settleIssued(input, agent, wider, await askAgent(agent(), 'team', wider));
}

export function warnOfMembers({ waitingFor }: TeamAnswer): void {
  if (waitingFor.length === 0) return;
  process.stderr.write(
    `trivet: these machines learn of the last change when they reach the leader again: ${waitingFor.join(', ')}\n`,
  );
}

function printOwnKey(input: Input): void {
  try {
    const { publicKey, file, made } = provideOperatorKey(input.text('keys') ?? operatorDirectory());
    if (made) process.stderr.write(`trivet: created ${file}. Keep it secret, and pass on only this line:\n`);
    const shown = { key: publicKey, fingerprint: operatorFingerprint(publicKey) };
    printText(input, shown, `${publicKey}\n`);
  } catch (error) {
    throw new CommandError(messageOf(error));
  }
}

function readParams(operation: string, words: readonly string[], input: Input): ValidParams<'team'> {
  const [name = '', key = ''] = words;
  if (operation === 'list' && words.length === 0) return { action: 'list' };
  if (operation === 'remove' && words.length === 1)
    return { action: 'remove', name, revokesIssued: input.flag('revokeIssued') };
  if (operation !== 'add' || words.length !== 2)
    throw usageError('Usage: trivet operators [list | key | add NAME FILE --role ROLE | remove NAME]');
  const role = operatorRoles.find((known) => known === input.text('role'));
  if (role === undefined) throw usageError('operators add needs --role read, --role backup or --role full.');
  const issue = operatorSchema.shape.name.safeParse(name).error?.issues[0];
  if (issue) throw usageError(`The name ${JSON.stringify(name.slice(0, 80))} ${issue.message}.`);
  const ttl = input.text('ttl');
  const seconds = ttl === undefined ? 0 : readTtl(ttl);
  const lifetime = seconds === 0 ? undefined : { seconds, until: Date.now() + seconds * 1000 };
  return { action: 'add', name, key: readPublicKey(key), role, lifetime };
}

/** @param given a file, or the key itself. The key may be in PEM, or wrapped by a mail program. */
export function readPublicKey(given: string): string {
  const keyIn = (text: string) =>
    operatorSchema.shape.key.safeParse(text.replace(/-----(BEGIN|END) PUBLIC KEY-----|\s/g, '')).data;
  const text = keyIn(given) === undefined ? readSmallFile(given) : given;
  const key = keyIn(text ?? '');
  if (key !== undefined) return key;
  const advice = 'The new operator prints their public key with: trivet operators key';
  if ((text ?? given).includes('PRIVATE KEY'))
    throw usageError(`This is a private key, which must stay with its owner. ${advice}`);
  const problem = text === null ? 'is neither a readable file nor a key' : 'contains no public P-256 key';
  throw usageError(`${JSON.stringify(given.slice(0, 200))} ${problem}. ${advice}`);
}

function readSmallFile(file: string): string | null {
  try {
    const found = statSync(file);
    if (!found.isFile()) return null;
    const decoded = found.size > maxKeyFileBytes ? null : decodeText(readFileSync(file));
    return decoded !== null && 'text' in decoded ? decoded.text : '';
  } catch {
    return null;
  }
}

function formatOperators({ operators, former }: TeamAnswer): string {
  return alignColumns([
    ['NAME', 'ROLE', 'EXPIRES', 'FROM', 'KEY', 'ISSUER'],
    ...operators.map(({ name, role, expiresAt, source, fingerprint, issuedBy }) => [
      name,
      role,
      expiresAt?.replace(/\.\d+/, '') ?? 'never',
      source,
      fingerprint,
      issuedBy ?? '-',
    ]),
    ...former.map(({ name, why, fingerprint }) => [name, `(${why})`, '-', '-', fingerprint, '-']),
  ]).join('\n');
}
