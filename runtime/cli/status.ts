/** `trivet status`: prints the cluster's status as text or JSON. */

import { type AdminClient, connectAdmin } from '../admin/client.ts';
import type { ClusterStatus, NodeRole, NodeStatus } from '../admin/protocol.ts';
import { trivetOf } from '../base/previous-version.ts';
import { serverAddresses } from '../peers/node-addresses.ts';
import { formatProblems } from './problem-lines.ts';
import { formatSinglePoints, type ShownStatus, withSinglePoints } from './single-points.ts';
import { formatSystem } from './system-lines.ts';
import { CommandError } from './words/command-error.ts';

export interface StatusOptions {
  readonly socket: string;
  readonly json: boolean;
  readonly waitHa: boolean;
  /** With `waitHa`: the time limit in seconds. */
  readonly timeout: number;
}

/**
 * Prints the status. With `waitHa` it waits until the cluster is highly available, and fails after the time
 * limit.
 */
export async function statusCommand(options: StatusOptions): Promise<void> {
  const client = await connectAdmin(options.socket);
  try {
    const cluster = options.waitHa ? await waitForHa(client, options.timeout) : await fetchStatus(client);
    const status = await withSinglePoints(cluster, async () => client);
    process.stdout.write(options.json ? `${JSON.stringify(status, null, 2)}\n` : formatStatus(status));
    if (options.waitHa && !status.highAvailability) {
      throw new CommandError(
        `Not highly available after ${options.timeout} s: ${status.reason ?? 'no reason known'}`,
      );
    }
  } finally {
    client.close();
  }
}

async function fetchStatus(client: AdminClient): Promise<ClusterStatus> {
  return await client.request('status', { withLogs: true });
}

async function waitForHa(client: AdminClient, seconds: number): Promise<ClusterStatus> {
  const deadline = performance.now() + seconds * 1000;
  for (;;) {
    const status = await fetchStatus(client);
    if (status.highAvailability || performance.now() >= deadline) return status;
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}

/** Returns the status as text. Scripts may depend on every line, so keep the format. */
export function formatStatus(status: ShownStatus, leaderAddress?: string): string {
  const leader = status.nodes.find((node) => node.id === status.leader);
  const lines = [
    formatAvailability(status),
    `cluster:   ${status.clusterName}${status.clusterId ? ` (${status.clusterId})` : ''}`,
    `this node: ${status.self.name} (${status.self.id}), ${status.self.state}`,
    `leader:    ${leader ? `${leader.name}  ${leaderAddress ?? serverAddresses(leader)[0] ?? leader.address}` : 'none'}`,
    `voters:    ${formatNodes(status, 'voter')}`,
    `standbys:  ${formatNodes(status, 'standby')}`,
    `spares:    ${formatNodes(status, 'spare')}`,
    ...formatVersions(status),
    ...formatWitnesses(status),
    ...(status.system ? formatSystem(status.system) : []),
    ...(status.reason ? [`reason:    ${status.reason}`] : []),
    ...formatSinglePoints(status),
    ...formatProblems(status),
  ];
  return `${lines.join('\n')}\n`;
}

function formatAvailability(status: ClusterStatus): string {
  if (!status.highAvailability) return 'high-availability: no';
  const nodes = `${status.survives} node${status.survives === 1 ? '' : 's'}`;
  return `high-availability: yes            (survives the loss of ${nodes})`;
}

/** Returns a line only while the members run different versions of Trivet. */
function formatVersions({ nodes }: ClusterStatus): readonly string[] {
  if (new Set(nodes.flatMap((node) => trivetOf(node) ?? [])).size < 2) return [];
  return [`versions:  ${nodes.map((node) => `${node.name} ${trivetOf(node) ?? 'unknown'}`).join(', ')}`];
}

function formatWitnesses({ nodes, survives }: ClusterStatus): readonly string[] {
  const lines = nodes
    .filter(({ isWitness }) => isWitness)
    .map(
      ({ name }) =>
        `witness:   ${name} runs no pods and keeps no volumes, but holds the cluster's keys and Secrets.`,
    );
  if (lines.length === 0 || survives !== 1) return lines;
  return [
    ...lines,
    '           The site survives the loss of one machine, the witness, or one link, but not two of these.',
  ];
}

function formatNodes(status: ClusterStatus, role: NodeRole): string {
  const nodes = status.nodes.filter((node) => node.role === role);
  return nodes.length === 0 ? 'none' : nodes.map(formatNode).join(', ');
}

function formatNode(node: NodeStatus): string {
  const traits = [
    ...(node.isWitness ? ['witness'] : []),
    ...(node.failureDomain === null ? [] : [`domain ${node.failureDomain}`]),
    ...(node.weight === 0 ? [] : [`weight ${node.weight}`]),
  ];
  const state = `${node.name} ${node.online ? 'online' : 'offline'}`;
  return traits.length === 0 ? state : `${state} (${traits.join('; ')})`;
}
