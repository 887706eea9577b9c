/** Finds a machine of a local cluster or of a remembered site that answers. */
import { AdminError } from '../../admin/client.ts';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { reachableMembers } from '../../cluster/operator/forwarded-port.ts';
import { KnownClusters } from '../../cluster/operator/known-clusters.ts';
import { askNode, type SessionOptions, UntrustedServerError } from '../../cluster/operator/session.ts';
import { defaultPeerPort, parseEndpoint } from '../../peers/address-book.ts';
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';
import { explain, isTemporary } from '../remote-errors.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { firstAnswer } from './first-answer.ts';
import type { RunningCluster } from './running-clusters.ts';

type Operator = Omit<SessionOptions, 'server'>;

export interface MachineChoice {
  readonly node?: string | undefined;
  readonly isForOneMachine?: boolean;
  readonly isReading?: boolean;
}

export interface FoundServer {
  readonly session: SessionOptions;
  readonly machine: string;
}

/** `node` can be the name of a machine too, so that a machine is reached before it is a member. */
export async function findLocalServer(
  { name, machines }: RunningCluster,
  operator: Operator,
  choice: MachineChoice,
): Promise<FoundServer> {
  const { node } = choice;
  const names = machines.map((machine) => machine.name);
  requireClearMachine(choice, names);
  const wanted = machines.filter((one) => node === undefined || node === one.name || node === one.node);
  if (node !== undefined && wanted.length === 0)
    throw usageError(`--node ${node}: ${name} has no such machine. Use one of: ${names.join(', ')}.`);
  if (wanted[0] !== undefined && !wanted.some(({ isOn }) => isOn))
    throw new CommandError(
      `${node ?? `Every machine of ${name}`} is off. Switch it on: trivet machines on ${wanted[0].name}`,
    );
  const servers = wanted.flatMap(({ isOn, ports }) =>
    isOn && ports ? { host: '127.0.0.1', port: ports.peerPort } : [],
  );
  // The ports were opened on this computer, so the user has no fingerprint to compare.
  const quiet = { ...operator, say: () => {} };
  return await askServers(servers, quiet, `${node ?? name} does not answer yet: wait until it has started.`);
}

/** Accepts only members that the site's pinned CA vouches for, because nobody has typed their addresses. */
export async function findSiteServer(
  name: string,
  operator: Operator,
  choice: MachineChoice,
): Promise<FoundServer> {
  const { members = [], servers = [] } = new KnownClusters(operator.directory).find(name) ?? {};
  // Typed addresses may lead through a router, and so work where the members' own addresses do not.
  const typed = servers.toReversed();
  const addresses = new Set([...typed.slice(0, 1), ...reachableMembers({ members, servers }), ...typed]);
  const found = await askServers(
    [...addresses].flatMap((address) => parseEndpoint(address, defaultPeerPort) ?? []),
    { ...operator, cluster: name, isRemembered: true },
    `No machine of ${name} answers. If its addresses have changed, add --server ADDRESS once.`,
  );
  requireClearMachine(
    choice,
    found.status.nodes.map((node) => node.name),
  );
  return found;
}

function requireClearMachine(
  { node, isForOneMachine, isReading }: MachineChoice,
  names: readonly string[],
): void {
  if (isForOneMachine && !isReading && node === undefined && names.length > 1)
    throw usageError(`This command changes one machine: add --node with one of ${names.join(', ')}.`);
}

/** A witness does not answer the commands of addons. */
function isPreferred({ leader, nodes, self }: ClusterStatus): boolean {
  return leader !== null && !nodes.some(({ id, isWitness }) => id === self.id && isWitness);
}

/** Rejects with `AdminError` if another attempt may succeed. */
async function askServers(
  servers: readonly Endpoint[],
  operator: Operator,
  failure: string,
): Promise<FoundServer & { readonly status: ClusterStatus }> {
  const attempts = servers.map((server) => async (signal: AbortSignal) => {
    const { answerer, answer } = await askNode('status', { ...operator, server, signal });
    const status = answer as ClusterStatus;
    if (operator.cluster !== null && (answerer.cluster === null || status.self.state !== 'member'))
      throw new UntrustedServerError(`The machine at ${formatEndpoint(server)} is not a member.`);
    // With the fingerprint, the command's own connection cannot lead to another machine.
    return {
      session: { ...operator, server, fingerprint: answerer.fingerprint },
      machine: answerer.name,
      status,
    };
  });
  try {
    return await firstAnswer(attempts, ({ status }) => isPreferred(status));
  } catch (error) {
    const errors: readonly Error[] = (error as AggregateError).errors;
    const reasons = errors.map(
      (one, index) => explain(one, { ...operator, server: servers[index]! }).message,
    );
    if (errors.length > 0 && !errors.some(isTemporary)) throw new CommandError(reasons.join('\n'));
    throw new AdminError('unreachable', [failure, ...reasons].join('\n  '));
  }
}
