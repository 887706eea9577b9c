/** Describes the site for one user: problems, machines, applications and volumes. Pure. */

import type { ClusterStatus, NodeStatus } from '../../../admin/protocol.ts';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import type { Node } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { defaultPeerPort, parseEndpoint } from '../../../peers/address-book.ts';
import { formatEndpoint } from '../../../peers/endpoint.ts';
import { nodeAddresses } from '../../../peers/node-addresses.ts';
import { hasEnded, isOfWorkload, type Workloads } from '../../problems/application-problems.ts';
import { causesFirst } from '../../problems/join-problems.ts';
import { circumstancesOf } from '../../problems/observed-workloads.ts';
import { findSinglePoints } from '../../problems/single-points.ts';
import { asStarting, mayBeStart, withApplications } from '../../problems/site-problems.ts';
import { statusProblems } from '../../problems/status-problems.ts';
import { nodeMetrics, type Rights } from '../../site-copy/rights.ts';
import type { State } from '../../site-copy/state.ts';
import { maxObjects } from '../../site-copy/stored-objects.ts';
import { findAddresses } from '../../summary/addresses.ts';
import { describeVolumes } from '../../volumes/describe-volumes.ts';
import type { MachineView, SiteView } from '../views.ts';
import { describeApplication, listApplications, readWorkloads } from './applications.ts';
import type { Reports } from './observer.ts';

/** Further pages of an application get no link. */
const maxLinks = 4;

export function describeSite(
  rights: Rights,
  reports: Reports,
  more: Pick<SiteView, 'now' | 'hasMonitoring' | 'backup'>,
): SiteView {
  const { own, hasQuorum } = reports;
  const maySeeMachines = rights.mayList(resources.nodes);
  const ownHost =
    own.nodes.flatMap((node) => (node.id === own.self.id ? endpointOf(node).host : []))[0] ?? '';
  const addressesOf = findAddresses((resource) => rights.list(resource), ownHost);
  const { offline } = circumstancesOf(own);
  const workloads = readWorkloads(rights, { now: more.now, offline });
  return {
    ...more,
    backup: rights.hasNone ? null : more.backup,
    cluster: own.clusterName,
    node: own.self.name,
    user: rights.user.name,
    hasQuorum,
    hasCopy: rights.hasCopy,
    isRestricted: rights.isRestricted,
    maySeeSystem: rights.maySeeSystem,
    survives: maySeeMachines ? own.survives : null,
    singlePoints: hasQuorum && !rights.isRestricted ? findSinglePoints(rights, own) : null,
    problems: [...systemProblems(rights, reports), ...workloadProblems(rights, workloads, own)].sort(
      causesFirst,
    ),
    machines: maySeeMachines ? describeMachines(rights, reports) : null,
    applications: listApplications(workloads).map((one) => ({
      ...describeApplication(one),
      pages: [...new Set(one.pods.filter((pod) => !hasEnded(pod)).flatMap(addressesOf))].slice(0, maxLinks),
    })),
    volumes: describeVolumes(rights, hasQuorum ? own.nodes : null),
  };
}

function systemProblems(rights: Rights, reports: Reports): readonly Problem[] {
  return [...statusProblems(reports.own, reports.others), ...silentMachines(reports)].flatMap((problem) => {
    const { kind, code, command, nodes, namespace } = problem;
    if (isOfWorkload(problem)) return [];
    if (rights.maySeeSystem) return { ...problem, command: withServer(command, reports, nodes[0]) };
    // It names nothing but a PVC.
    if (code === 'VolumeFilling' && rights.mayList(resources.persistentVolumeClaims, namespace))
      return problem;
    const isShown = kind === 'NoQuorum' || (kind === 'MachineOffline' && rights.mayList(resources.nodes));
    return isShown ? { ...problem, advice: 'Tell the operator of this site.', command: '' } : [];
  });
}

function silentMachines({ own, others, hasQuorum }: Reports): readonly Problem[] {
  const heard = new Set([own, ...others].map(({ self }) => self.id));
  const nodes = own.nodes.filter(({ id, online }) => online && !heard.has(id)).map(({ name }) => name);
  if (!hasQuorum || nodes.length === 0) return [];
  return [
    problemOf('MachineUnwatched', 'Cluster', {
      severity: 'info',
      title: `Warnings and load of ${nodes.join(', ')} are missing here.`,
      advice: 'A machine sends none while it starts.',
      command: 'trivet status',
      nodes,
    }),
  ];
}

/** Looks only at the objects that the user may list. The status adds how long their problems have lasted. */
function workloadProblems(rights: Rights, workloads: Workloads, own: ClusterStatus): readonly Problem[] {
  const problems = withApplications(own.problems?.filter(isOfWorkload) ?? [], workloads);
  const limits = rights.shortened.map((name) =>
    problemOf('ListShortened', `List ${name}`, {
      title: `This page reads only the first ${maxObjects} ${name} of the cluster.`,
      command: `kubectl get ${name} -A`,
    }),
  );
  const isStarting = (one: Problem) => own.leader !== null && mayBeStart(one);
  return [...problems.map((one) => (isStarting(one) ? asStarting(one) : one)), ...limits];
}

/** A machine has no shell, so a command needs `--server`: the machine concerned, or else this one. */
export function withServer(command: string, { own, isLocal }: Reports, concerned?: string): string {
  const online = own.nodes.filter((node) => node.online);
  const node = online.find(({ name }) => name === concerned) ?? online.find(({ id }) => id === own.self.id);
  const isForNode = deviceCommand.test(command) && !command.includes('--server');
  if (node === undefined || !isForNode) return command;
  if (isLocal) return command.includes('--node') ? command : `${command} --node ${node.name}`;
  const endpoint = endpointOf(node);
  return `${command} --server ${endpoint.port === defaultPeerPort ? endpoint.host : formatEndpoint(endpoint)}`;
}

const deviceCommand = /^trivet (?!build|publish|keys|recipe|flash|factory|install|uninstall)/;

function endpointOf({ address, hosts = [] }: NodeStatus) {
  const { host = '', port = defaultPeerPort } = parseEndpoint(address, defaultPeerPort) ?? {};
  return { host: nodeAddresses(host, hosts)[0] ?? host, port };
}

function describeMachines(rights: Rights, { own, others, hasQuorum }: Reports): readonly MachineView[] {
  const objects = new Map(rights.list(resources.nodes).map((node) => [node.metadata.name, node]));
  return own.nodes.map((node) => {
    const report = [own, ...others].find(({ self }) => self.id === node.id);
    const isKnown = hasQuorum || node.id === own.self.id;
    return {
      name: node.name,
      state: isKnown ? machineState(node, objects.get(node.name)) : { tone: 'neutral', text: 'Unknown' },
      isOnline: isKnown && node.online,
      role: node.id === own.leader ? 'leader' : node.role,
      address: endpointOf(node).host,
      version: report?.system?.version ?? node.version,
      failureDomain: node.failureDomain,
      load: (rights.mayList(nodeMetrics) && report?.load) || null,
    };
  });
}

const pressures = {
  MemoryPressure: 'Low on memory',
  DiskPressure: 'Low on disk',
  PIDPressure: 'Too many processes',
};

function machineState(
  { online, stores, isWitness, isJoining, role }: NodeStatus,
  node: Node | undefined,
): State {
  const statusOf = (type: string) => node?.status?.conditions?.find((one) => one.type === type)?.status;
  if (!online && isJoining && role !== 'voter') return { tone: 'neutral', text: 'Joining' };
  if (!online) return { tone: 'critical', text: 'Offline' };
  if (stores === false) return { tone: 'critical', text: 'Cannot store' };
  const [, pressure] = Object.entries(pressures).find(([type]) => statusOf(type) === 'True') ?? [];
  if (pressure !== undefined) return { tone: 'warning', text: pressure };
  if (isWitness) return { tone: 'good', text: 'Witness' };
  if (statusOf('Ready') === 'False') return { tone: 'neutral', text: 'Runs no pods' };
  return node?.spec?.unschedulable ? { tone: 'neutral', text: 'Cordoned' } : { tone: 'good', text: 'Online' };
}
