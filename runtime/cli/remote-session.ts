/** Reads the options that name a remote node and the operator's key, or finds the node. */
import { AdminError } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { isForwarded } from '../cluster/operator/forwarded-port.ts';
import { operatorDirectories, personalDirectory } from '../cluster/operator/key-directories.ts';
import { readOperatorKey } from '../cluster/operator/operator-key.ts';
import { type Answerer, askNode, openNode, type SessionOptions } from '../cluster/operator/session.ts';
import { defaultPeerPort, parseEndpoint } from '../peers/address-book.ts';
import { type Endpoint, formatEndpoint } from '../peers/endpoint.ts';
import { nodeAddresses, serverAddresses } from '../peers/node-addresses.ts';
import { keysOfSite, readCandidates } from './clusters/candidates.ts';
import { chooseCluster } from './clusters/choose-cluster.ts';
import { findLocalServer, findSiteServer } from './clusters/find-server.ts';
import { localClusterAt, type RunningCluster } from './clusters/running-clusters.ts';
import { explain, isTemporary } from './remote-errors.ts';
import { CommandError, usageError } from './words/command-error.ts';

export interface RemoteOptions {
  /** HOST or HOST:PORT. Undefined: any machine of `cluster`, or of the default cluster. */
  readonly server: string | undefined;
  readonly cluster: string | undefined;
  readonly fingerprint: string | undefined;
  /** The directory of the operator's key. */
  readonly keys: string | undefined;
  /** The member that gets the command. Default: the machine at `server`. */
  readonly node?: string | undefined;
  readonly isForOneMachine?: boolean;
  /** The command changes nothing, so it needs to name neither a remembered site nor a machine. */
  readonly isReading?: boolean;
}

export interface Session extends SessionOptions {
  /** Set if the cluster was found among those of `trivet up` and `trivet boot`. */
  readonly local?: RunningCluster;
}

const say = (text: string): void => void process.stderr.write(`trivet: ${text}\n`);
/** A command that connects several times stays with its cluster, even if the default changes meanwhile. */
let chosenCluster: string | undefined;
/** The machine that the user was last told about. */
let announcedMachine: string | undefined;

/** Throws `CommandError` or `OperatorKeyError`, or `AdminError` if another attempt may succeed. */
export async function openSession(options: RemoteOptions): Promise<Session> {
  if (options.server === undefined) return await findSession(options);
  const session = await withKnownKey(options.keys === undefined ? operatorDirectories() : [options.keys], {
    server: readServer(options.server),
    cluster: readCluster(options.cluster),
    fingerprint: readFingerprint(options.fingerprint),
  });
  const target = options.node === undefined ? session : await findMember(session, options.node);
  return { ...target, isForOneMachine: options.isForOneMachine };
}

/** Tries the user's keys in order, as ssh does. If the node knows none, the request reports the first one. */
async function withKnownKey(
  directories: readonly string[],
  node: Pick<SessionOptions, 'server' | 'cluster' | 'fingerprint'>,
): Promise<SessionOptions> {
  const sessionWith = async (directory: string) => ({ ...(await openOperator(directory)), ...node });
  for (const directory of directories.length > 1 ? directories : []) {
    const session = await sessionWith(directory);
    try {
      (await openNode(session)).close();
      return session;
    } catch (error) {
      if ((error as { code?: string }).code !== 'unknownOperator') throw failureOf(error as Error, session);
    }
  }
  return await sessionWith(directories[0] ?? personalDirectory());
}

async function findSession(options: RemoteOptions): Promise<Session> {
  const { node, isForOneMachine, isReading = false } = options;
  const candidates = readCandidates(options.keys);
  const named = options.cluster ?? chosenCluster;
  const name = chooseCluster(candidates, named, isReading);
  const local = candidates.running.find((one) => one.name === name);
  if (named === undefined) say(`using the ${local ? 'local cluster' : 'site'} ${name}`);
  chosenCluster = name;
  const operator = await openOperator(local?.keys ?? keysOfSite(candidates, name));
  const { session, machine } = local
    ? await findLocalServer(local, operator, options)
    : await findSiteServer(name, operator, options);
  if (isForOneMachine && isReading && node === undefined && machine !== announcedMachine) {
    say(`${machine} answers; --node chooses a machine`);
    announcedMachine = machine;
  }
  if (local) return { ...session, local, ...(node !== undefined && { node: machine }) };
  return node === undefined || node === machine ? session : await findMember(session, node);
}

export async function openOperator(directory: string): Promise<Omit<SessionOptions, 'server'>> {
  const key = readOperatorKey(directory);
  const { createSelfSigned } = await import('../cluster/certificates/certificates.ts');
  const certificate = await createSelfSigned(key.privateKey, 'operator');
  return { directory, key, certificate, cluster: null, fingerprint: null, say };
}

/** Finds the address of a member: its own one, or its forwarded port in a local cluster. */
async function findMember(session: SessionOptions, node: string): Promise<SessionOptions> {
  const { answerer, answer } = await ask('status', session);
  if (answerer.name === node && !answerer.isFloating) return { ...session, node };
  const local = localClusterAt(session.server);
  if (local) {
    const found = await findLocalServer(local, { ...session, fingerprint: null }, { node });
    return { ...found.session, node: found.machine };
  }
  const { nodes } = answer as ClusterStatus;
  const member = nodes.find(({ name }) => name === node);
  const seen = parseEndpoint(member?.address ?? '', defaultPeerPort);
  if (member === undefined)
    throw usageError(
      `--node ${node}: there is no such member. Use one of: ${nodes.map(({ name }) => name).join(', ') || answerer.name}.`,
    );
  if (seen === null) throw new CommandError(`The address of ${node} is not known: name it with --server.`);
  if (isForwarded(session.server, nodes.flatMap(serverAddresses)))
    throw new CommandError(
      `${formatEndpoint(session.server)} is a forwarded port, so the address of ${node} belongs to another network. Leave out --node, and name a port that leads to ${node} with --server.`,
    );
  // The server's own host is known to be reachable. A member on loopback may listen nowhere else.
  const others = seen.host === session.server.host ? [] : (member.hosts ?? []);
  const host = nodeAddresses(seen.host, others)[0] ?? seen.host;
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

/** Sends one request over its own connection. Throws `AdminError` if another attempt may succeed. */
export async function ask(
  method: 'status' | 'certificate',
  session: SessionOptions,
  params: Record<string, unknown> = {},
): Promise<{ answerer: Answerer; answer: unknown }> {
  try {
    return await askNode(method, session, params);
  } catch (error) {
    throw failureOf(error as Error, session);
  }
}

export function failureOf(error: Error, session: SessionOptions): Error {
  const explained = explain(error, session);
  return isTemporary(error) ? new AdminError('unreachable', explained.message) : explained;
}
