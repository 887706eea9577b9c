/** Sends requests to the agents in the machines. */
import type { ClusterStatus, NodeInfo, NodeStatus } from '../../../../runtime/admin/protocol.ts';
import type { Machine } from '../machine/machine.ts';
import type { Forward, Gateway } from './gateway.ts';
import { waitUntil } from './wait.ts';

/**
 * The time limit of a `status` request. It is long, because a machine that is booting or overloaded answers
 * late, and another request would only add to its load.
 */
const statusLimitMilliseconds = 60_000;
/** While an emulated machine loads Kubernetes beside others, it can be silent for over a minute. */
const loadingLimitMilliseconds = 240_000;

/** Returns a machine's view of its cluster, or null when the machine's agent does not answer. */
export async function askStatus(machine: Machine): Promise<ClusterStatus | null> {
  if (!machine.isRunning) return null;
  return machine.request('status', {}, statusLimitMilliseconds).catch(() => null);
}

/** Returns a machine's view of its cluster, as soon as the machine answers. Rejects with `WaitError`. */
export function readStatus(machine: Machine, limitSeconds = 600): Promise<ClusterStatus> {
  const options = {
    what: `${machine.name} reports its status`,
    limitSeconds,
    report: () => machine.report(),
  };
  return waitUntil(options, () => askStatus(machine));
}

export async function askInfo(machine: Machine): Promise<NodeInfo> {
  return await machine.request('node.info', {}, loadingLimitMilliseconds);
}

/** @returns the revision of the write. */
export async function putKey(machine: Machine, key: string, value: string): Promise<number> {
  return (await machine.request('kv.put', { key, value }, 30_000)).revision;
}

export async function getKey(machine: Machine, key: string): Promise<string | null> {
  const { items } = await machine.request('kv.get', { key }, 30_000);
  return items[0]?.value ?? null;
}

export interface HaOptions {
  /** The number of voters to wait for: the members that elect the leader and confirm writes. Default 3. */
  readonly voters?: number;
  /** The number of standbys to wait for: members that replace a lost voter. Default 0. */
  readonly standbys?: number;
  readonly limitSeconds: number;
}

/**
 * Waits until every one of these machines reports that the cluster is highly available, with this many voters
 * and standbys online. Rejects with `WaitError`, whose message includes the end of each console.
 */
export async function waitForHa(machines: readonly Machine[], options: HaOptions): Promise<ClusterStatus> {
  const { voters = 3, standbys = 0, limitSeconds } = options;
  let last: readonly (ClusterStatus | null)[] = [];
  const wanted = `all machines report high availability with ${voters} voters and ${standbys} standbys online`;
  return await waitUntil(
    {
      what: wanted,
      limitSeconds,
      // Ask rarely, because each answer takes processor time from the emulated machines.
      pauseMilliseconds: 2_000,
      report: () =>
        [...last.map((status) => JSON.stringify(status)), ...machines.map((m) => m.report())].join('\n'),
    },
    async () => {
      last = await Promise.all(machines.map(askStatus));
      const agreed = last.every(
        (status) =>
          status?.highAvailability &&
          onlineNodes(status, 'voter').length === voters &&
          onlineNodes(status, 'standby').length === standbys,
      );
      return agreed ? (last[0] ?? null) : null;
    },
  );
}

/**
 * Waits until the machines have formed a cluster. Three or more machines must all report high availability.
 * For one or two machines, it is enough that all report a leader. Rejects with `WaitError`.
 */
export async function waitForCluster(machines: readonly Machine[], limitSeconds: number): Promise<void> {
  if (machines.length >= 3)
    return void (await waitForHa(machines, { standbys: machines.length - 3, limitSeconds }));
  const report = (): string => machines.map((machine) => machine.report()).join('\n');
  await waitUntil({ what: 'the machines have a leader', limitSeconds, report }, async () => {
    const answers = await Promise.all(machines.map(askStatus));
    return answers.every((status) => status?.leader) ? true : null;
  });
}

export function onlineNodes(status: ClusterStatus, role: NodeStatus['role']): readonly NodeStatus[] {
  return status.nodes.filter((node) => node.role === role && node.online);
}

/** Finds the machine of the leader, by asking each agent for its node ID. */
export async function findLeader(machines: readonly Machine[], status: ClusterStatus): Promise<Machine> {
  return await waitUntil(
    { what: 'one of the machines reports the node ID of the leader as its own', limitSeconds: 60 },
    async () => {
      const answers = await Promise.all(machines.map(askStatus));
      const index = answers.findIndex((answer) => answer !== null && answer.self.id === status.leader);
      return machines[index] ?? null;
    },
  );
}

/** Finds the host's ports for a machine. A busy one is asked repeatedly. Rejects with `WaitError`. */
export function findForward(gateway: Gateway, machine: Machine): Promise<Forward> {
  let own: readonly string[] = [];
  const what = `the router forwards a port to ${machine.name}`;
  const report = (): string => `The machine has these addresses: ${own.join(', ') || 'none'}`;
  return waitUntil({ what, limitSeconds: 600, pauseMilliseconds: 2_000, report }, async () => {
    const status = await askStatus(machine);
    own = status?.nodes.find(({ id }) => id === status.self.id)?.hosts ?? [];
    return gateway.forwards.find(({ address }) => own.includes(address)) ?? null;
  });
}
