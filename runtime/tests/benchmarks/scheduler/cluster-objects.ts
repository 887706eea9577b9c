/** The nodes and pods for the benchmark of the scheduler. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiConnection, type ApiTarget } from '../api/api-client.ts';

export interface Workload {
  readonly name: string;
  /** Returns the labels of the pod with this number, and more fields of its `spec`. */
  readonly podOf: (number: number) => { readonly labels: object; readonly spec: object };
}

const namespace = 'bench';
const podsPath = `/api/v1/namespaces/${namespace}/pods`;
const inFlight = 64;
/** Each group has at most one pod on each node. */
const groups = 20;

export const workloads: readonly Workload[] = [
  { name: 'plain pods', podOf: () => ({ labels: { app: 'web' }, spec: {} }) },
  {
    name: 'pods that keep apart (anti-affinity)',
    podOf: (number) => {
      const labels = { app: `group-${number % groups}` };
      const term = { labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' };
      const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
      return { labels, spec: { affinity } };
    },
  },
];

export async function createNodes(api: ApiConnection, count: number): Promise<void> {
  await post(api, '/api/v1/namespaces', {
    kind: 'Namespace',
    apiVersion: 'v1',
    metadata: { name: namespace },
  });
  const account = `/api/v1/namespaces/${namespace}/serviceaccounts/default`;
  while ((await api.ask('GET', account)).code !== 200) await sleep(100);
  const amounts = { cpu: '32', memory: '128Gi', pods: '110' };
  await inParallel(count, async (number) => {
    const name = `node-${number}`;
    const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': `zone-${number % 3}` };
    const conditions = [{ type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'ready' }];
    const status = { capacity: amounts, allocatable: amounts, conditions };
    await post(api, '/api/v1/nodes', { kind: 'Node', apiVersion: 'v1', metadata: { name, labels }, status });
  });
  // New nodes have a taint until the node controller has seen that they are ready.
  while (await hasTaints(api)) await sleep(500);
}

async function hasTaints(api: ApiConnection): Promise<boolean> {
  const { body } = await api.ask('GET', '/api/v1/nodes');
  const { items } = JSON.parse(body.toString()) as {
    items: readonly { metadata: { name: string }; spec: { taints?: readonly unknown[] } }[];
  };
  return items.some(({ metadata, spec }) => metadata.name.startsWith('node-') && spec.taints !== undefined);
}

/** @param schedulerName default: the cluster's own scheduler */
export async function createPods(
  api: ApiConnection,
  count: number,
  { podOf }: Workload,
  schedulerName?: string,
): Promise<void> {
  const resources = { requests: { cpu: '100m', memory: '64Mi' } };
  const containers = [{ name: 'c', image: 'i', resources }];
  await inParallel(count, async (number) => {
    const { labels, spec } = podOf(number);
    const metadata = { name: `pod-${number}`, labels };
    const body = { kind: 'Pod', apiVersion: 'v1', metadata, spec: { containers, schedulerName, ...spec } };
    await post(api, podsPath, body);
  });
}

/** Counts the pods that have a node, from now on. */
export async function placedPods(
  target: ApiTarget,
): Promise<{ readonly count: () => number; readonly close: () => void }> {
  const connection = new ApiConnection(target);
  let count = 0;
  // A pod matches the selector as soon as it is bound to a node. The watch reports each pod only once,
  // because no machine runs the pods and changes them again.
  const selector = encodeURIComponent('spec.nodeName!=');
  await connection.watch(`${podsPath}?watch=1&fieldSelector=${selector}`, (lines) => {
    count += lines;
  });
  return { count: () => count, close: () => connection.close() };
}

async function inParallel(count: number, work: (number: number) => Promise<void>): Promise<void> {
  let next = 0;
  const run = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: inFlight }, run));
}

async function post(api: ApiConnection, path: string, object: object): Promise<void> {
  const { code, body } = await api.ask('POST', path, Buffer.from(JSON.stringify(object)));
  if (code !== 201) throw new Error(`POST ${path}: ${code} ${body.toString().slice(0, 300)}`);
}
