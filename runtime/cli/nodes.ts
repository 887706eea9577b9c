/**
 * `trivet nodes`: shows the members, the machines that want to join, and the enrolment window. Its actions
 * approve or refuse a machine, and open or close the window.
 */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ClusterStatus, EnrolmentAnswer } from '../admin/protocol.ts';
import { type ClusterDescription, forwardedAddress } from './clusters/running-clusters.ts';
import type { Input } from './words/command.ts';
import { usageError } from './words/command-error.ts';

const actions = {
  list: 'trivet nodes',
  approve: 'trivet nodes approve NODE',
  refuse: 'trivet nodes refuse NODE',
  open: 'trivet nodes open',
  close: 'trivet nodes close',
} as const;
type Action = keyof typeof actions;

export async function nodesCommand(
  agent: AgentAddress,
  input: Input,
  local: ClusterDescription | undefined,
): Promise<void> {
  const [action = 'list', node] = input.args;
  if (!isAction(action))
    throw usageError(
      `nodes ${action}: there is no such action; use one of ${Object.keys(actions).join(', ')}.`,
    );
  const takesNode = action === 'approve' || action === 'refuse';
  if (takesNode !== (node !== undefined)) throw usageError(`Usage: ${actions[action]}`);
  const params = takesNode ? { action, node: node ?? '' } : { action };
  const enrolment = await askAgent(agent, 'nodes.enrolment', params);
  const { nodes } = await askAgent(agent, 'status');
  const shown = nodes.map((one) => ({ ...one, address: forwardedAddress(local, one.name) ?? one.address }));
  const text = input.flag('json')
    ? JSON.stringify({ nodes, enrolment }, null, 2)
    : formatNodes(shown, enrolment);
  process.stdout.write(`${text}\n`);
}

function isAction(action: string): action is Action {
  return Object.hasOwn(actions, action);
}

/** One line for each member, one for each waiting machine, and one for the enrolment window. */
export function formatNodes(nodes: ClusterStatus['nodes'], enrolment: EnrolmentAnswer): string {
  const rows = [
    ...nodes.map(({ id, name, address, role, online }) => [
      name,
      id,
      address,
      role,
      online ? 'online' : 'offline',
    ]),
    ...(enrolment.retired ?? []).map(({ id, name, address }) => [name, id, address, 'retired']),
    ...enrolment.applicants.map(({ id, name, address, serial, approved }) => [
      name,
      id,
      address,
      approved ? 'approved' : 'waits for approval',
      serial === null ? '' : `serial ${serial}`,
    ]),
  ];
  const widths = [0, 1, 2, 3, 4].map((column) => Math.max(0, ...rows.map((row) => row[column]?.length ?? 0)));
  const lines = rows.map((row) =>
    row
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  );
  const window =
    enrolment.closed === null
      ? `enrolment: open${enrolment.vouchers ? ' to machines with a voucher (trivet vouchers)' : ''}, ${enrolment.admitted} admitted (trivet nodes close)`
      : `enrolment: closed, because ${enrolment.closed} (to open it: trivet nodes open)`;
  return [...lines, window].join('\n');
}
