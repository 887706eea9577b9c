/**
 * Adds nodes that exist only in the API. A pod on such a node starts immediately, and stops immediately when
 * it is deleted. So the scheduler and the controllers can be tested without containers. The command of the
 * first container decides what the pod does:
 * - `['exit', CODE]`: it ends with this exit code
 * - `['fail-once']`: the first pod of its job fails, and the others succeed
 * - `['run-once']`: for each index of a job, the first pod keeps running, and later pods succeed
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import { core, strategic } from './objects.ts';
import type { Cluster, Json } from './open-cluster.ts';

export interface FakeNodes {
  readonly names: readonly string[];
  /** Sets the capacity of a resource on a node. */
  readonly provide: (name: string, resource: string, amount: string) => Promise<void>;
  /** Waits until the pod runs, and returns it. */
  readonly running: (namespace: string, pod: string) => Promise<Json>;
}

/** A pod with this image stays pending. */
export const missingImage = 'missing';

const everyMilliseconds = 100;
const renewMilliseconds = 5_000;
const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';

/** Adds the nodes, and keeps all pods away from the nodes that exist already. */
export async function addFakeNodes(
  t: Test,
  { ask, patch }: Pick<Cluster, 'ask' | 'patch'>,
  names: readonly string[],
): Promise<FakeNodes> {
  for (const { metadata } of (await ask('GET', `${core}/nodes`)).object.items)
    await patch(`${core}/nodes/${metadata.name}`, {
      spec: { taints: [{ key: 'example.com/reserved', effect: 'NoSchedule' }] },
    });
  for (const name of names) await createNode(ask, name);
  const stop = new AbortController();
  const done = run({ ask, patch }, names, stop.signal);
  t.teardown(() => {
    stop.abort();
    return done;
  });
  await until('the nodes have no taints', async () => {
    const { items } = (await ask('GET', `${core}/nodes`)).object;
    return items.filter(({ spec }: Json) => (spec.taints ?? []).length === 0).length === names.length;
  });
  return {
    names,
    provide: async (name, resource, amount) => {
      const amounts = { [resource]: amount };
      const body = { status: { capacity: amounts, allocatable: amounts } };
      await patch(`${core}/nodes/${name}/status`, body, strategic);
    },
    running: (namespace, pod) =>
      until(`${pod} runs`, async () => {
        const { object } = await ask('GET', `${core}/namespaces/${namespace}/pods/${pod}`);
        return object.status?.phase === 'Running' && object;
      }),
  };
}

async function createNode(ask: Cluster['ask'], name: string): Promise<void> {
  const amounts = { cpu: '4', memory: '4Gi', pods: '110' };
  const status = {
    capacity: amounts,
    allocatable: amounts,
    conditions: [{ type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'ready' }],
    addresses: [{ type: 'InternalIP', address: '192.0.2.1' }],
  };
  const metadata = { name, labels: { 'kubernetes.io/hostname': name } };
  const made = await ask('POST', `${core}/nodes`, {
    body: { apiVersion: 'v1', kind: 'Node', metadata, status },
  });
  if (made.code !== 201) throw new Error(`the node ${name} was not created: ${made.text}`);
  const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: microTime() };
  await ask('POST', leases, {
    body: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec },
  });
}

async function run(
  { ask, patch }: Pick<Cluster, 'ask' | 'patch'>,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  let renewedMilliseconds = 0;
  const startedTasks = new Set<string>();
  while (!signal.aborted) {
    if (performance.now() - renewedMilliseconds > renewMilliseconds) {
      renewedMilliseconds = performance.now();
      for (const name of names) await patch(`${leases}/${name}`, { spec: { renewTime: microTime() } });
    }
    const query = new URLSearchParams({ fieldSelector: 'spec.nodeName!=' });
    const { items = [] } = (await ask('GET', `${core}/pods?${query}`)).object;
    for (const { metadata, spec, status } of items) {
      if (!names.includes(spec.nodeName)) continue;
      const path = `${core}/namespaces/${metadata.namespace}/pods/${metadata.name}`;
      // Each write includes the UID, because a new pod may have taken the same name by now.
      const { uid } = metadata;
      const report = (next: Json) => patch(`${path}/status`, { metadata: { uid }, status: next }, strategic);
      const [container] = spec.containers;
      if (metadata.deletionTimestamp) {
        // A job's pod has a finalizer until the job controller has counted the pod. The controller reads the
        // phase, so end the pod as a kubelet does.
        if (metadata.finalizers && ['Pending', 'Running'].includes(status.phase))
          await report({ phase: 'Failed' });
        await ask('DELETE', path, { body: { gracePeriodSeconds: 0, preconditions: { uid } } });
      } else if (status.phase === 'Pending' && container.image !== missingImage) {
        const task = `${metadata.ownerReferences?.[0]?.uid} ${spec.hostname}`;
        await report(statusOf(container, !startedTasks.has(task)));
        startedTasks.add(task);
      }
    }
    await sleep(everyMilliseconds);
  }
}

function statusOf({ name, command = [] }: Json, isFirst: boolean): Json {
  const now = new Date().toISOString().replace(/\.\d+/, '');
  const exitCode = exitCodeOf(command, isFirst);
  return {
    startTime: now,
    podIP: '192.0.2.2',
    ...(exitCode === null ? started(now) : ended(name, exitCode, now)),
  };
}

/** Null if the pod keeps running. */
function exitCodeOf([what, code]: readonly string[], isFirst: boolean): number | null {
  if (what === 'fail-once') return isFirst ? 1 : 0;
  if (what === 'run-once') return isFirst ? null : 0;
  return what === 'exit' ? Number(code) : null;
}

function started(lastTransitionTime: string): Json {
  const conditions = ['Ready', 'ContainersReady'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime,
  }));
  return { phase: 'Running', conditions };
}

function ended(name: string, exitCode: number, finishedAt: string): Json {
  const terminated = { exitCode, reason: exitCode === 0 ? 'Completed' : 'Error', finishedAt };
  const container = { name, state: { terminated }, ready: false, restartCount: 0, image: 'i', imageID: '' };
  return { phase: exitCode === 0 ? 'Succeeded' : 'Failed', containerStatuses: [container] };
}

function microTime(): string {
  return new Date().toISOString().replace('Z', '000Z');
}
