/**
 * `trivet vouchers`: lists vouchers, refuses or allows one, and claims a factory's batch. It works on any
 * member.
 */

import { readFileSync, statSync } from 'node:fs';
import { type AgentAddress, connectAdmin } from '../admin/client.ts';
import type { AdminParams } from '../admin/methods.ts';
import type { VouchersAnswer } from '../admin/protocol.ts';
import { voucherIdPattern } from '../cluster/vouchers/format/voucher-id.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const usages = {
  list: 'trivet vouchers',
  refuse: 'trivet vouchers refuse ID',
  allow: 'trivet vouchers allow ID',
  claim: 'trivet vouchers claim FILE',
} as const;
type Action = keyof typeof usages;

const largestClaimBytes = 7 * 1024 * 1024;
/**
 * Time limit for a claim. It is long, because a batch of 20,000 vouchers is written in 20 parts, one after
 * the other.
 */
const claimMilliseconds = 600_000;

export async function vouchersCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [action = 'list', word] = input.args;
  const params = readParams(action, word);
  const limit = action === 'claim' ? { timeoutMilliseconds: claimMilliseconds } : {};
  const client = await connectAdmin(agent);
  try {
    const answer = await client.request('vouchers', params, limit);
    process.stdout.write(
      `${input.flag('json') ? JSON.stringify(answer, null, 2) : formatVouchers(answer)}\n`,
    );
  } finally {
    client.close();
  }
}

function readParams(action: string, word: string | undefined): AdminParams<'vouchers'> {
  if (!isAction(action))
    throw usageError(
      `vouchers ${action}: there is no such action; use one of ${Object.keys(usages).join(', ')}.`,
    );
  if ((action === 'list') !== (word === undefined)) throw usageError(`Usage: ${usages[action]}`);
  if (action === 'list' || word === undefined) return { action: 'list' };
  if (action === 'claim') return { action, claim: readText(word) };
  const id = word.toLowerCase();
  if (!voucherIdPattern.test(id))
    throw usageError(
      `"${word}" is not a voucher id: the label of the card has the id, 12 digits such as 1a2b-3c4d-5e6f`,
    );
  return { action, id };
}

function isAction(action: string): action is Action {
  return Object.hasOwn(usages, action);
}

/** Reads the file of a claim. The agent checks its content. */
function readText(file: string): string {
  try {
    if (statSync(file).size > largestClaimBytes) throw new Error('it is too large for the claim of a batch');
    return readFileSync(file, 'utf8');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new CommandError(
      `${file} cannot be read: ${code === 'ENOENT' ? 'there is no such file' : message}.`,
    );
  }
}

/** Returns one line for a batch that was just claimed, for each voucher, and for each trusted batch. */
export function formatVouchers({ claimed, keys, vouchers }: VouchersAnswer): string {
  const rows = vouchers.map(({ id, name, serial, state, usedBy, usedByName }) => [
    id,
    name ?? '',
    serial ?? '',
    state === 'used' ? `used by ${usedByName ?? 'a node that is gone'} (${usedBy})` : state,
  ]);
  const widths = [0, 1, 2].map((column) => Math.max(0, ...rows.map((row) => row[column]?.length ?? 0)));
  const lines = rows.map((row) => formatRow(row, widths));
  const trusted = keys.map(({ fingerprint }) => `batch key ${fingerprint}: its vouchers admit machines`);
  const nothing =
    'No batch is trusted, so machines need no voucher. To require vouchers, claim a batch (trivet vouchers claim FILE).';
  return [
    ...(claimed === null ? [] : [`The batch ${claimed} was claimed.`]),
    ...lines,
    ...(keys.length === 0 ? [nothing] : trusted),
  ].join('\n');
}

function formatRow(row: readonly string[], widths: readonly number[]): string {
  return row
    .map((cell, i) => [cell, widths[i] ?? 0] as const)
    .filter(([, width], i) => width > 0 || i === 3)
    .map(([cell, width]) => cell.padEnd(width))
    .join('  ')
    .trimEnd();
}
