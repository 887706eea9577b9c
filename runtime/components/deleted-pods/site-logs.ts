/** Answers `trivet logs pods` and `trivet logs pod`, by asking all nodes. */

import type { ValidParams } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { timeoutSignal } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { workloadOfPod } from '../../kubernetes/node/logs/plan-kept-logs.ts';
import type { NodeServices } from '../component.ts';
import type { Services } from '../runner/node-calls.ts';
import { type ContainerLog, deletedPodCalls, type NodePod } from './calls.ts';
import { listOwn, readOwn } from './own-logs.ts';

export interface DeletedPod extends NodePod {
  readonly node: string;
}

export interface DeletedPods {
  /** The pod that was deleted last comes last. */
  readonly pods: readonly DeletedPod[];
  /** A sentence for each node whose pods are missing. */
  readonly warnings: readonly string[];
}

export interface DeletedLog extends Pick<DeletedPods, 'warnings'> {
  readonly pod: DeletedPod;
  readonly logs: readonly ContainerLog[];
}

export interface LogSite extends Services {
  readonly status: () => Promise<
    Pick<Awaited<ReturnType<NodeServices['status']>>, 'self' | 'nodes' | 'leader'>
  >;
  /** The directory with this node's logs. */
  readonly logs: string;
}

const limitMilliseconds = 10_000;

export async function listDeleted(site: LogSite): Promise<DeletedPods> {
  const { self, nodes, leader } = await site.status();
  const warnings = leader === null ? [`Without a quorum, only the pods of ${self.name} are known.`] : [];
  const others = leader === null ? [] : nodes.filter(({ id, isWitness }) => id !== self.id && !isWitness);
  const lists = others.map(async ({ name: node }) => {
    try {
      const pods = await deletedPodCalls.send(
        site,
        node,
        'deletedPods.list',
        {},
        timeoutSignal(limitMilliseconds),
      );
      return pods.map((pod) => ({ ...pod, node }));
    } catch (error) {
      warnings.push(`The deleted pods of ${node} are missing. ${messageOf(error)}`);
      return [];
    }
  });
  const own = listOwn(site.logs).map((pod) => ({ ...pod, node: self.name }));
  const pods = [...own, ...(await Promise.all(lists)).flat()].sort((a, b) => a.deletedAt - b.deletedAt);
  return { pods, warnings };
}

/** Rejects with `AdminRefusal`. */
export async function readDeleted(
  site: LogSite,
  { pod: wanted, lines, previous }: ValidParams<'deletedPods.read'>,
): Promise<DeletedLog> {
  const all = await listDeleted(site);
  const pod = choosePod(all, wanted);
  const request = { number: pod.number, namespace: pod.namespace, name: pod.name, lines, previous };
  const signal = timeoutSignal(limitMilliseconds);
  const logs =
    pod.node === (await site.status()).self.name
      ? await readOwn(site.logs, request, signal)
      : await deletedPodCalls.send(site, pod.node, 'deletedPods.read', request, signal);
  return { pod, logs, warnings: all.warnings };
}

/** A workload's name stands for its pod that was deleted last. */
function choosePod({ pods, warnings }: DeletedPods, wanted: string): DeletedPod {
  const [name, namespace] = wanted.split('/').reverse();
  const candidates = pods.filter((pod) => pod.namespace === (namespace ?? pod.namespace));
  const named = candidates.filter((pod) => pod.name === name);
  const found = named.length > 0 ? named : candidates.filter((pod) => workloadOfPod(pod.name) === name);
  const choices = [...new Set(found.map((pod) => `${pod.namespace}/${name}`))];
  if (choices.length > 1)
    throw new AdminRefusal('invalid', `Several namespaces have ${name}: use one of ${choices.join(', ')}.`);
  const last = found.at(-1);
  if (last !== undefined) return last;
  const advice =
    '"trivet logs pods" lists those that are kept. For a pod that still exists, use "kubectl logs".';
  throw new AdminRefusal(
    'notFound',
    [`No log of a deleted pod ${JSON.stringify(wanted)} is kept.`, advice, ...warnings].join(' '),
  );
}
