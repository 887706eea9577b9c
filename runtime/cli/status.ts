/** `trivet status`: prints the cluster's status as text or JSON. */

import type { AdminClient } from '../admin/client.ts';
import type { ClusterStatus, NodeRole, NodeStatus } from '../admin/protocol.ts';
import { trivetOf } from '../base/previous-version.ts';
import { serverAddresses } from '../peers/node-addresses.ts';
import { openAgent } from './open-agent.ts';
import { printText } from './print.ts';
import { formatProblems } from './problem-lines.ts';
import { formatSinglePoints, type ShownStatus, withSinglePoints } from './single-points.ts';
import { formatSystem } from './system-lines.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

/**
 * Prints the status. With `--wait-ha` it waits until the cluster is highly available, and fails after the
 * time limit.
 */
export async function statusCommand(socket: string, input: Input): Promise<void> {
  const seconds = input.count('timeout', 1);
  using client = await openAgent(socket);
  const cluster = await waitForHa(client, input.flag('waitHa') ? seconds : 0);
  const status = await withSinglePoints(cluster, async () => client);
  reportStatus(input, status, formatStatus(status));
}

/** Prints the status, and fails if `--wait-ha` has waited in vain. */
export function reportStatus(input: Input, status: ShownStatus, text: string): void {
  printText(input, status, text);
  if (!input.flag('waitHa') || status.highAvailability) return;
  const reason = status.reason ?? 'no reason known';
  throw new CommandError(`Not highly available after ${input.count('timeout', 1)} s: ${reason}`);
}

async function waitForHa(client: AdminClient, seconds: number): Promise<ClusterStatus> {
  const deadline = performance.now() + seconds * 1000;
  for (;;) {
    const status = await client.request('status', { withLogs: true });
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
