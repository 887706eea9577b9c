/** Describes a local cluster as plain data, and derives the names, addresses and settings of its nodes. */
import path from 'node:path';
import type { PublishedPort } from './published-ports.ts';

type Settings = Readonly<Record<string, unknown>>;

export interface ClusterPlan {
  readonly name: string;
  /** The directory for all files of the cluster; see `pathsOf`. */
  readonly directory: string;
  readonly nodes: number;
  /** Whether the last of these nodes is a witness. */
  readonly hasWitness?: boolean;
  /** Whether the nodes have two slots each, and take updates as machines do (`slots/`). */
  readonly hasSlots?: boolean;
  /** The addresses of the nodes' network. Default: `ipv4`. */
  readonly ipFamily?: (typeof networkFamilies)[number] | undefined;
  /** Whether one agent runs directly on this machine, without containers. This needs no root. */
  readonly isApiOnly: boolean;
  /** Whether the cluster's network has no way out. */
  readonly isOffline: boolean;
  readonly ports: readonly PublishedPort[];
  /** The field `name` of the recipe; null without a recipe. */
  readonly recipeName: string | null;
  /** The agent's configuration from the recipe. */
  readonly settings: Settings;
  /** Whether nodes name themselves, as devices do. Only tests set it. */
  readonly hasDefaultNames?: boolean;
  readonly secret: string;
  /** The public key of the cluster's own operator. */
  readonly operatorKey: string;
}

/** The highest value of `cluster.expect`. */
export const maxNodes = 7;
export const operatorName = 'admin';
export const [apiPort, peerPort] = [6443, 7443];

const subnet = '192.168.77';
/** Every cluster has a network namespace of its own, so all clusters use the same addresses. */
export const addresses = {
  range: `${subnet}.0/24`,
  switch: `${subnet}.1`,
  /** slirp4netns answers at the second and third address of its range. */
  gateway: `${subnet}.2`,
  nameServer: `${subnet}.3`,
  /** The first address for the addon `load-balancer`. */
  floating: `${subnet}.200`,
  ofNode: (index: number): string => `${subnet}.${11 + index}`,
} as const;

export const networkFamilies = ['ipv4', 'dual', 'ipv6'] as const;
const ipv6Prefix = 'fd00:77::';
export const ipv6Addresses = {
  range: `${ipv6Prefix}/64`,
  switch: `${ipv6Prefix}1`,
  floating: `${ipv6Prefix}200`,
  ofNode: (index: number): string => `${ipv6Prefix}${11 + index}`,
} as const;

/** Returns the addresses by which the nodes find each other, and to which forwarded ports lead. */
export function primaryAddresses({ ipFamily }: Pick<ClusterPlan, 'ipFamily'>) {
  return ipFamily === 'ipv6' ? ipv6Addresses : addresses;
}

export const nodeName = (index: number): string => `node-${index + 1}`;

/** The cluster's name in a kubeconfig. The names of real clusters have no dot, so they are never replaced. */
export const contextName = (cluster: string): string => `${cluster}.trivet`;

export function pathsOf(directory: string) {
  return {
    /** The programs and container images, which all nodes share. */
    system: path.join(directory, 'system'),
    /** A directory for each private host that runs. */
    hosts: path.join(directory, 'hosts'),
    /** The `/var` of each node. */
    disks: path.join(directory, 'disks'),
    /** With slots: the parts that a new node gets in slot `a`, and the unpacked versions. */
    firstVersion: path.join(directory, 'first-version'),
    versions: path.join(directory, 'versions'),
    logs: path.join(directory, 'logs'),
    keys: path.join(directory, 'keys'),
    /** The directory of the supervisor's socket. */
    control: path.join(directory, 'control'),
    kubeconfig: path.join(directory, 'kubeconfig'),
  } as const;
}

/** The agent's bundles, relative to the directory `system`. */
export const agentDirectory = 'usr/lib/trivet/agent';

/**
 * The settings of a recipe that `agentSettings` replaces or leaves out. With them, a local node would look
 * for the real cluster, write to its etcd, wait for an approval, or be out of kubectl's reach.
 */
export const replacedSettings = (hasSlots = false): readonly string[] => [
  'discovery',
  'peers',
  'admin',
  'api.enabled',
  'api.address',
  'api.port',
  ...(hasSlots ? [] : ['updates']),
  'operators',
  'node.name',
  'node.witness',
  'datastore.etcd',
  'cluster.token',
  'cluster.voucher',
  'cluster.enrolment',
];

/** Returns the configuration of the agent with this index. */
export function agentSettings(plan: ClusterPlan, index: number): Record<string, object> {
  const kept = without(plan.settings, replacedSettings(plan.hasSlots)) as Record<string, object>;
  // A node that is added later expects all earlier ones, so that it never starts a second cluster.
  const expect = Math.max(plan.nodes, index + 1);
  const others = Array.from({ length: expect }, (_, other) => primaryAddresses(plan).ofNode(other)).toSpliced(
    index,
    1,
  );
  return {
    ...kept,
    cluster: { ...kept.cluster, name: plan.name, secret: plan.secret, expect },
    node: {
      ...kept.node,
      name: plan.hasDefaultNames ? undefined : nodeName(index),
      ...(plan.isApiOnly ? { containers: 'off' } : {}),
      ...(plan.hasWitness && index === plan.nodes - 1 && { witness: true }),
    },
    // Nobody wants to wait ten minutes after each node of a rehearsal.
    ...(plan.hasSlots && { updates: { settleMinutes: 0, ...kept.updates } }),
    discovery: { mdns: false, addresses: others.map((host) => (host.includes(':') ? `[${host}]` : host)) },
    operators: [{ name: operatorName, key: plan.operatorKey }],
  };
}

export function runsContainers({ isApiOnly, settings }: ClusterPlan): boolean {
  return !isApiOnly && (settings.node as Settings | undefined)?.containers !== 'off';
}

function without(settings: Settings, fields: readonly string[]): Settings {
  const copy = structuredClone(settings) as Record<string, Record<string, unknown> | undefined>;
  for (const [section = '', field] of fields.map((name) => name.split('.'))) {
    if (field === undefined) delete copy[section];
    else delete copy[section]?.[field];
  }
  return copy;
}
