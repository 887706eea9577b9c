/**
 * Sends requests to a node as an operator. Before the first request, verifies the node and records its
 * cluster as known.
 */

import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { updateStep } from '../../admin/client.ts';
import type { OperatorHello } from '../../admin/protocol.ts';
import { alpn } from '../../peers/alpn.ts';
import type { DialError } from '../../peers/dial.ts';
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';
import { memberFrameLimitBytes } from '../../peers/frames.ts';
import { dialAsOperator } from '../../peers/operators.ts';
import { RpcClient } from '../../peers/rpc.ts';
import { fingerprintOf } from '../../peers/trust.ts';
import { AccessError } from './api-request.ts';
import { KnownClusters } from './known-clusters.ts';
import { type OperatorKey, operatorFingerprint } from './operator-key.ts';
import { recognize } from './recognize.ts';
import { lacksMembers, rememberMembers } from './remember-members.ts';
import { authorityFingerprint, validateServer } from './validate-server.ts';

const maxBundleCharacters = 262_144;
const helloSchema: z.ZodType<OperatorHello> = z.object({
  // The name is used as a file name.
  clusterName: z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/),
  clusterId: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .nullable(),
  name: z.string().max(63),
  ca: z.string().max(maxBundleCharacters),
  history: z.string().max(maxBundleCharacters),
  clusterAddress: z.ipv4().optional(),
  clusterIpv6Address: z.ipv6().optional(),
  isFloating: z.boolean().optional(),
  role: z
    .string()
    .regex(/^[a-z-]{1,20}$/)
    .optional(),
});
/** The timeout is long, because a slow or busy machine may need half a minute to sign a certificate. */
const answerMilliseconds = 60_000;

export interface SessionOptions {
  readonly server: Endpoint;
  /** The address comes from the cluster's record, and nobody has typed it. */
  readonly isRemembered?: boolean;
  /** The name that the user gives the cluster; null to use the cluster's own name. */
  readonly cluster: string | null;
  /** The fingerprint that the node's key must have, as 64 hexadecimal digits; null for any. */
  readonly fingerprint: string | null;
  /** The name that the node must have. Default: any. */
  readonly node?: string;
  /** Refuse a floating address, because it is chance which machine answers there. */
  readonly isForOneMachine?: boolean | undefined;
  /** The directory of the operator's key and the known clusters. */
  readonly directory: string;
  readonly key: OperatorKey;
  /** A certificate for the key, in PEM. */
  readonly certificate: string;
  /** Closes the connection. */
  readonly signal?: AbortSignal;
  /** Shows the user a message, which consists of whole sentences. */
  readonly say: (text: string) => void;
}

/** The node that has answered. */
export interface Answerer extends Pick<OperatorHello, 'clusterAddress' | 'isFloating' | 'role'> {
  readonly name: string;
  /** The fingerprint of the node's key, as 64 hexadecimal digits. */
  readonly fingerprint: string;
  /**
   * The name of the node's cluster on this workstation. Null if the machine is not a member, in which case no
   * CA vouches for its identity.
   */
  readonly cluster: string | null;
}

/** A connection to a node that was verified. */
export interface NodeSession {
  readonly answerer: Answerer;
  /** Rejects with `RpcError`. */
  readonly request: (method: OperatorMethod, params?: Record<string, unknown>) => Promise<unknown>;
  readonly close: () => void;
}

export type OperatorMethod = 'status' | 'certificate';

/** The server is not the expected one, so no request was sent. */
export class UntrustedServerError extends Error {
  override readonly name = 'UntrustedServerError';
}

/** Sends one request over its own connection. Rejects as `openNode` does. */
export async function askNode(
  method: OperatorMethod,
  options: SessionOptions,
  params: Record<string, unknown> = {},
): Promise<{ readonly answerer: Answerer; readonly answer: unknown }> {
  const { answerer, request, close } = await openNode(options);
  try {
    const answer = await request(method, params);
    if (method === 'status') rememberMembers(options, answerer, answer);
    return { answerer, answer };
  } finally {
    close();
  }
}

/**
 * Rejects with `DialError` or `RpcError` if the node is unreachable or refuses the operator. Rejects with
 * `UntrustedServerError` if the server is not the expected node. Rejects with `KnownClusterError` if the file
 * of a known cluster is damaged, or cannot be read or written.
 */
export async function openNode(options: SessionOptions): Promise<NodeSession> {
  const { server, key, certificate } = options;
  const socket = await dialAsOperator(
    server,
    { privateKey: key.privateKey, certificate },
    alpn.operator,
    options.signal,
  );
  const leaf = socket.getPeerX509Certificate();
  const client = new RpcClient(socket, memberFrameLimitBytes);
  try {
    const hello = helloSchema.safeParse(await client.request('hello', {}, answerMilliseconds));
    const where = formatEndpoint(server);
    if (leaf === undefined || !hello.success)
      throw new UntrustedServerError(`${where} does not answer like a Trivet node.`);
    const { clusterAddress = hello.data.clusterIpv6Address, isFloating, role = 'full' } = hello.data;
    const answerer = {
      ...decide(where, leaf, hello.data, options),
      ...(clusterAddress && { clusterAddress }),
      ...(isFloating && { isFloating }),
      ...(role !== 'full' && { role }),
    };
    requireMachine(where, answerer, options);
    return {
      answerer,
      request: (method, params = {}) => client.request(method, params, answerMilliseconds),
      close: () => client.close(),
    };
  } catch (error) {
    client.close();
    throw error;
  }
}

/**
 * Verifies the node, and opens a connection that leads to one of its local sockets. Rejects as `openNode`
 * does.
 */
export async function openRelay(
  protocol: (typeof alpn)['administration' | 'update' | 'api'],
  options: SessionOptions,
): Promise<TLSSocket> {
  const { answerer, request, close } = await openNode(options);
  // The command may be the repair of a node that cannot report its status.
  if (lacksMembers(options, answerer))
    rememberMembers(options, answerer, await request('status').catch(() => null));
  close();
  if (protocol === alpn.update && answerer.role !== undefined)
    throw new AccessError(`An update needs the role full, but your key has the role ${answerer.role}.`);
  const { server, key, certificate } = options;
  const socket = await dialAsOperator(server, { privateKey: key.privateKey, certificate }, protocol).catch(
    (error: unknown) => {
      const { cause, code = '' } = error as DialError;
      const isRefused = /NO_APPLICATION_PROTOCOL/.test(
        String((cause as NodeJS.ErrnoException | undefined)?.code),
      );
      if (!isRefused && code !== 'protocol') throw error;
      throw new UntrustedServerError(
        `${formatEndpoint(server)} (${answerer.name}) does not accept this command. ${updateStep}`,
      );
    },
  );
  const leaf = socket.getPeerX509Certificate();
  if (leaf !== undefined && fingerprintOf(leaf.publicKey) === answerer.fingerprint) return socket;
  socket.destroy();
  throw new UntrustedServerError(`A different machine now answers at ${formatEndpoint(server)}.`);
}

function requireMachine(
  where: string,
  { name, cluster, isFloating }: Answerer,
  options: SessionOptions,
): void {
  if (options.node !== undefined && options.node !== name)
    throw new UntrustedServerError(`${name} answers at ${where}, not ${options.node}. Nothing was done.`);
  if (options.node !== undefined && options.cluster !== null && cluster === null)
    throw new UntrustedServerError(`The machine at ${where} is not a member. Nothing was done.`);
  if (isFloating && options.isForOneMachine)
    throw new UntrustedServerError(
      `This command is for one machine, but ${where} moves between machines: add --node NAME. trivet status lists the names.`,
    );
}

function decide(
  where: string,
  leaf: NonNullable<Parameters<typeof validateServer>[0]>,
  hello: OperatorHello,
  { cluster, fingerprint, directory, say, isRemembered }: SessionOptions,
): Answerer {
  const answerer = { name: hello.name, fingerprint: fingerprintOf(leaf.publicKey) };
  const refuse = (reason: string): never => {
    throw new UntrustedServerError(`${where} is not trusted: ${reason}`);
  };
  if (fingerprint !== null && fingerprint !== answerer.fingerprint)
    refuse(`the fingerprint of its key is ${answerer.fingerprint}, not ${fingerprint}.`);
  const verdict = validateServer(leaf, hello);
  if (verdict.kind === 'refused') return refuse(`${verdict.reason}.`);
  const known = new KnownClusters(directory);
  if (verdict.kind === 'blank') {
    const before = known.list().find(({ servers }) => servers.includes(where));
    if (before !== undefined)
      say(
        `a node of the cluster ${before.name} answered at ${where} before. The machine that answers now is not a member of a cluster: it has lost its data, or it is another machine.`,
      );
    return { ...answerer, cluster: null };
  }
  if (hello.clusterId === null) return refuse('it shows a CA, but not the ID of its cluster.');
  const meeting = {
    server: where,
    isRemembered,
    cluster,
    leaf,
    ca: verdict.ca,
    claims: { ...hello, clusterId: hello.clusterId },
  };
  const recognition = recognize(meeting, known.list(), (name) => known.fileOf(name));
  if (recognition.kind === 'refused') return refuse(recognition.reason);
  const { name, ca } = recognition.cluster;
  if (recognition.kind === 'first') {
    known.save(recognition.cluster);
    say(
      `first use: the cluster ${name} is known from now on by its CA, SHA256:${authorityFingerprint(ca)} (${known.fileOf(name)}). The node that answered has the key ${answerer.fingerprint}: its console must show the same key.`,
    );
  } else if (recognition.isChanged) known.save(recognition.cluster);
  return { ...answerer, cluster: name };
}

/** Describes the key in messages about an unknown operator. */
export function describeKey({ file, publicKey }: OperatorKey): string {
  return `The request used the key ${file} (${operatorFingerprint(publicKey)}).`;
}
