/**
 * The options that select a command's node: the node on this machine, or a remote node. A remote node needs
 * the operator's key.
 */
import { existsSync } from 'node:fs';
import type { AgentAddress } from '../../admin/client.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { readCandidates } from '../clusters/candidates.ts';
import { defaultCluster, namesOf } from '../clusters/choose-cluster.ts';
import { localClusterAt, type RunningCluster } from '../clusters/running-clusters.ts';
import type { RemoteOptions } from '../remote-session.ts';
import type { Input, Option } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { flagOf } from '../words/operations.ts';
import { withRule } from '../words/option-rules.ts';

export const defaultSocket = '/run/trivet/trivet.sock';

export const memberOption: Option = ['--node <name>', 'Send the command to this member of the cluster'];

/** The options of a remote node. */
export const remoteOptions: readonly Option[] = [
  [
    '--server <address>',
    'The address of a remote node, HOST or HOST:PORT. Needs the operator’s key (default: TRIVET_SERVER)',
  ],
  memberOption,
  [
    '--cluster <name>',
    'A cluster that "trivet clusters" lists. With --server: the name under which to remember it',
  ],
  ['--fingerprint <sha256>', 'The fingerprint of the remote node’s key, as shown on its console'],
  ['--keys <dir>', 'The directory of the operator’s key (default: ./keys, or ~/.config/trivet)'],
];

export const nodeOptions: readonly Option[] = [
  withRule(
    ['--socket <path>', `The administration socket of a node on this machine (default: ${defaultSocket})`],
    { excludes: ['--server'] },
  ),
  ...remoteOptions,
];

/**
 * `nodeOptions` for a command that does not use them in some of its forms.
 * @param terms these forms, as in `OptionRule`
 * @param used the flags that still have an effect there
 */
export function nodeOptionsUnless(terms: readonly string[], ...used: readonly string[]): readonly Option[] {
  return nodeOptions.map((option) =>
    used.includes(flagOf(option))
      ? option
      : withRule(option, { excludes: [...(option[4]?.excludes ?? []), ...terms] }),
  );
}

/** Whether this machine is a node, even if its agent is stopped. */
export function hasOwnAgent(): boolean {
  return [defaultSocket, installPaths.imageFacts, installPaths.record].some((file) => existsSync(file));
}

/**
 * Returns the options for a remote node. Null if the command is for the node on this machine. Options come
 * first, then `TRIVET_SERVER`, then this machine's own agent, and then the clusters of `trivet clusters`.
 */
export function remoteOf(
  input: Input,
  environment: NodeJS.ProcessEnv = process.env,
  isNode = hasOwnAgent(),
): RemoteOptions | null {
  const [cluster, fingerprint, keys, node, socket] = ['cluster', 'fingerprint', 'keys', 'node', 'socket'].map(
    (name) => input.text(name),
  );
  // Only the names of local clusters have a dot. Another name says which site must answer at TRIVET_SERVER.
  const usual = socket === undefined && !cluster?.includes('.') ? environment.TRIVET_SERVER : undefined;
  const server = input.text('server') ?? (usual || undefined);
  const remote = { server, cluster, fingerprint, keys, ...(node !== undefined && { node }) };
  // `trivet remote-access connect` sets both variables.
  if (server !== undefined)
    return input.text('server')
      ? remote
      : { ...remote, keys: keys ?? (environment.TRIVET_KEYS || undefined) };
  if (fingerprint !== undefined) throw usageError('--fingerprint is for one address: add --server ADDRESS.');
  const given = ['cluster', 'keys', 'node'].find((name) => input.text(name) !== undefined);
  if (socket !== undefined || (isNode && cluster === undefined)) {
    if (given === undefined) return null;
    throw usageError(`--${given} is for a remote node: add --server ADDRESS.`);
  }
  if (given === undefined && namesOf(readCandidates(keys)).length === 0) return null;
  return { ...remote, isReading: input.isReading };
}

/** Returns the cluster of `trivet up` or `trivet boot` that the command is for, if any. */
export function localClusterOf(input: Input): RunningCluster | undefined {
  const remote = remoteOf(input);
  if (remote === null || remote.server !== undefined) return undefined;
  const candidates = readCandidates(remote.keys);
  return candidates.running.find(({ name }) => name === (remote.cluster ?? defaultCluster(candidates)));
}

/** Like `localClusterOf`, but also if `--server` names one of the cluster's ports. */
export function localClusterBehind(input: Input): RunningCluster | undefined {
  const [host = '', port] = remoteOf(input)?.server?.split(':') ?? [];
  return localClusterOf(input) ?? localClusterAt({ host, port: Number(port) });
}

export function agentOf(input: Input, { isForOneMachine = false } = {}): AgentAddress {
  const remote = remoteOf(input);
  if (remote === null) return socketOf(input);
  // Load the code for remote nodes only when it is needed.
  return async () => (await import('../remote.ts')).connectRemote({ ...remote, isForOneMachine });
}

/** For commands about one machine. At a floating address, they need `--node`. */
export function machineOf(input: Input): AgentAddress {
  return agentOf(input, { isForOneMachine: true });
}

export function socketOf(input: Input): string {
  return input.text('socket') ?? defaultSocket;
}
