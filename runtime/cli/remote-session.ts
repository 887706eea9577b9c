/** Reads the options that name a remote node and the operator's key, and explains failed requests. */
import type { ClusterStatus } from '../admin/protocol.ts';
import { operatorDirectory, readOperatorKey } from '../cluster/operator/operator-key.ts';
import { type Answerer, askNode, describeKey, type SessionOptions } from '../cluster/operator/session.ts';
import { defaultPeerPort, parseEndpoint } from '../peers/address-book.ts';
import { type Endpoint, formatEndpoint } from '../peers/endpoint.ts';
import { nodeAddresses } from '../peers/node-addresses.ts';
import { CommandError, usageError } from './words/command-error.ts';

export interface RemoteOptions {
  /** HOST or HOST:PORT. */
  readonly server: string;
  readonly cluster: string | undefined;
  readonly fingerprint: string | undefined;
  /** The directory of the operator's key. */
  readonly keys: string | undefined;
  /** The member that gets the command. Default: the machine at `server`. */
  readonly node?: string | undefined;
  readonly isForOneMachine?: boolean;
}

/** Throws `CommandError` or `OperatorKeyError`. */
export async function openSession(options: RemoteOptions): Promise<SessionOptions> {
  const directory = options.keys ?? operatorDirectory();
  const key = readOperatorKey(directory);
  const { createSelfSigned } = await import('../cluster/certificates/certificates.ts');
  const session: SessionOptions = {
    server: readServer(options.server),
    directory,
    key,
    cluster: readCluster(options.cluster),
    fingerprint: readFingerprint(options.fingerprint),
    certificate: await createSelfSigned(key.privateKey, 'operator'),
    say: (text) => process.stderr.write(`trivet: ${text}\n`),
  };
  const target = options.node === undefined ? session : await findMember(session, options.node);
  return { ...target, isForOneMachine: options.isForOneMachine };
}

/** Asks the server for the own address of a member. */
async function findMember(session: SessionOptions, node: string): Promise<SessionOptions> {
  const { answerer, answer } = await ask('status', session);
  if (answerer.name === node && !answerer.isFloating) return { ...session, node };
  const { nodes } = answer as ClusterStatus;
  const member = nodes.find(({ name }) => name === node);
  const seen = parseEndpoint(member?.address ?? '', defaultPeerPort);
  if (member === undefined)
    throw usageError(
      `--node ${node}: there is no such member. Use one of: ${nodes.map(({ name }) => name).join(', ') || answerer.name}.`,
    );
  if (seen === null) throw new CommandError(`The address of ${node} is not known: name it with --server.`);
  const host = nodeAddresses(seen.host, member.hosts ?? [])[0] ?? seen.host;
  // The fingerprint was that of the first server. The cluster's CA vouches for the member.
  return { ...session, node, server: { ...seen, host }, cluster: answerer.cluster, fingerprint: null };
}

function readServer(text: string): Endpoint {
  // A bare IPv6 address is recognized by its colons.
  const bare = (text.match(/:/g)?.length ?? 0) > 1 && !text.startsWith('[');
  const endpoint = parseEndpoint(bare ? `[${text}]` : text, defaultPeerPort);
  if (endpoint === null || endpoint.port === 0 || endpoint.host === '')
    throw usageError(`--server ${text}: it must be HOST or HOST:PORT, with an IPv6 address in brackets.`);
  return endpoint;
}

function readCluster(text: string | undefined): string | null {
  if (text === undefined) return null;
  if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text)) return text;
  throw usageError(
    `--cluster ${text}: it must be 1 to 63 lower-case letters, digits or hyphens, and start and end with a letter or digit.`,
  );
}

function readFingerprint(text: string | undefined): string | null {
  if (text === undefined) return null;
  const digits = text
    .replace(/^SHA256:/i, '')
    .replaceAll(/[:\s]/g, '')
    .toLowerCase();
  if (/^[0-9a-f]{64}$/.test(digits)) return digits;
  throw usageError('--fingerprint must be 64 hexadecimal digits, as the node shows them on its console.');
}

/** Whether another attempt may succeed. */
export function isTemporary(error: Error & { readonly code?: string }): boolean {
  return error.name === 'DialError' || (error.name === 'RpcError' && error.code !== 'unknownOperator');
}

/** Returns an error for the user. */
export function explain(error: Error & { readonly code?: string }, session: SessionOptions): Error {
  const where = formatEndpoint(session.server);
  if (error.name === 'RpcError') {
    const key = error.code === 'unknownOperator' ? ` ${describeKey(session.key)}` : '';
    return new CommandError(`${where}: ${error.message}${key}`);
  }
  return new CommandError(error.message);
}

/** Sends one request over its own connection. Throws an error for the user. */
export async function ask(
  method: 'status' | 'certificate',
  session: SessionOptions,
): Promise<{ answerer: Answerer; answer: unknown }> {
  try {
    return await askNode(method, session);
  } catch (error) {
    throw explain(error as Error, session);
  }
}
