/**
 * `trivet join`: makes this machine a member of a cluster with a one-time token, and reports the progress.
 */
import { readFileSync } from 'node:fs';
import { type AgentAddress, askAgent, isAdminError } from '../admin/client.ts';
import type { JoinAnswer } from '../admin/protocol.ts';
import { defaultPeerPort, parseEndpoint } from '../peers/address-book.ts';
import { parseToken } from '../peers/token.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

export interface JoinOptions {
  readonly agent: AgentAddress;
  /** "-" reads the token from standard input. */
  readonly token: string | undefined;
  /** The time limit in seconds. */
  readonly timeout: number;
  readonly witness?: boolean;
}

const maxAddresses = 16;
const maxSeconds = 3_600;
/** Additional time for the agent to clean up after its time limit. */
const marginMilliseconds = 30_000;

export async function joinCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [json, witness] = [input.flag('json'), input.flag('witness')];
  const options = { agent, witness, token: input.text('token'), timeout: input.count('timeout', 1) };
  // With --json, standard output contains only the answer.
  const say = (line: string): void => void (json ? process.stderr : process.stdout).write(`${line}\n`);
  const answer = await askToJoin(input.args, options, say);
  if (witness && !answer.isWitness)
    throw new CommandError(
      'This machine is a member, but not a witness, because it had joined before. Set node.witness in its configuration, and restart it.',
    );
  printText(input, answer, `${formatJoined(answer)}\n`);
}

/** @param say receives each line of progress */
export async function askToJoin(
  addresses: readonly string[],
  options: JoinOptions,
  say: (line: string) => void,
): Promise<JoinAnswer> {
  const { agent, timeout } = options;
  const params = {
    ...readParams(addresses, options),
    timeoutSeconds: timeout,
    ...(options.witness && { witness: true }),
  };
  return await askAgent(agent, 'join', params, {
    timeoutMilliseconds: timeout * 1000 + marginMilliseconds,
    onEvent: (event) => say(lineOf(event)),
  }).catch(refuse);
}

/** If the agent refuses a parameter as invalid, reports a usage error. */
function refuse(error: unknown): never {
  if (isAdminError(error) && error.reason === 'invalid') throw usageError(error.message);
  throw error;
}

/** Checks the user's input, and throws a usage error if it is not valid. */
export function readParams(
  addresses: readonly string[],
  { token: given, timeout }: Pick<JoinOptions, 'token' | 'timeout'>,
): { readonly addresses: readonly string[]; readonly token: string } {
  if (addresses.length === 0)
    throw usageError('Usage: trivet join ADDRESS[:PORT]… --token TOKEN (trivet token create, on a member)');
  if (addresses.length > maxAddresses) throw usageError(`At most ${maxAddresses} addresses can be named.`);
  for (const address of addresses) {
    if (parseEndpoint(address, defaultPeerPort) === null)
      throw usageError(
        `"${address}" is not a valid node address: it must be HOST or HOST:PORT, with an IPv6 address in brackets.`,
      );
  }
  if (given === undefined)
    throw usageError('join needs --token TOKEN: make one on a member (trivet token create).');
  if (timeout > maxSeconds) throw usageError(`--timeout must be at most ${maxSeconds}.`);
  const token = given === '-' ? readFileSync(0, 'utf8').trim() : given;
  // Do not show the token, because it admits machines to a cluster.
  if (parseToken(token) === null)
    throw usageError('--token: it must be a token as "trivet token create" prints it (t1-…).');
  return { addresses, token };
}

function lineOf(event: unknown): string {
  return String((event as { readonly text?: unknown } | null)?.text ?? '');
}

export function formatJoined({ clusterName, clusterId, nodeId, already }: JoinAnswer): string {
  const what = already ? 'was already a member of' : 'is now a member of';
  return `This machine (${nodeId}) ${what} ${clusterName} (${clusterId}). trivet status shows its role.`;
}
