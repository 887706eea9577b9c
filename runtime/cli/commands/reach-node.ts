/**
 * The options that select a command's node: the node on this machine, or a remote node. A remote node needs
 * the operator's key.
 */
import type { AgentAddress } from '../../admin/client.ts';
import type { RemoteOptions } from '../remote-session.ts';
import type { Input, Option } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';

export const defaultSocket = '/run/trivet/trivet.sock';

/** The options of a remote node. They need `--server`, or the variable `TRIVET_SERVER`. */
export const remoteOptions: readonly Option[] = [
  [
    '--server <address>',
    'The address of a remote node, HOST or HOST:PORT. Needs the operator’s key (default: TRIVET_SERVER)',
  ],
  ['--node <name>', 'Send the command to this member of the server’s cluster'],
  ['--cluster <name>', 'The name under which this computer remembers the cluster'],
  ['--fingerprint <sha256>', 'The fingerprint of the remote node’s key, as shown on its console'],
  ['--keys <dir>', 'The directory of the operator’s key (default: ./keys, or ~/.config/trivet)'],
];

export const nodeOptions: readonly Option[] = [
  ['--socket <path>', `The administration socket of a node on this machine (default: ${defaultSocket})`],
  ...remoteOptions,
];

/** Returns the options for a remote node. Null if the command is for the node on this machine. */
export function remoteOf(input: Input, environment: NodeJS.ProcessEnv = process.env): RemoteOptions | null {
  const [cluster, fingerprint, keys] = ['cluster', 'fingerprint', 'keys'].map((name) => input.text(name));
  const usual = input.text('socket') === undefined ? environment.TRIVET_SERVER : undefined;
  const server = input.text('server') ?? (usual || undefined);
  const node = input.text('node');
  if (server !== undefined)
    return { server, cluster, fingerprint, keys, ...(node !== undefined && { node }) };
  if (node !== undefined) throw usageError('--node is for a remote node: add --server ADDRESS.');
  if (cluster !== undefined || fingerprint !== undefined || keys !== undefined)
    throw usageError('--cluster, --fingerprint and --keys are for a remote node: add --server ADDRESS.');
  return null;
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
