/** Steps that the tests of Deployments, DaemonSets, ReplicaSets and StatefulSets share. */
import type { Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import { merge } from './objects.ts';
import type { Cluster, Event, Json } from './open-cluster.ts';
import type { TypedClient } from './typed-client.ts';
import { conditionOf, isRunning, nameOf, selector } from './workload-steps.ts';

/**
 * Opens a new watch, always from the same version, and reads it up to the first event for which the condition
 * holds. Returns the event's object.
 */
export type Replay = (holds: (object: Json, type: string) => unknown, limitSeconds?: number) => Promise<Json>;

/** The query for the nodes that are not cordoned. */
export const uncordoned = { fieldSelector: 'spec.unschedulable=false' };

/** Whether a node is ready, has a network, and has no taint that keeps pods away. */
export function acceptsPods(node: Json): boolean {
  const taints = (node.spec.taints ?? []).filter(({ effect }: Json) => effect !== 'PreferNoSchedule');
  const hasNetwork = conditionOf(node, 'NetworkUnavailable')?.status !== 'True';
  return conditionOf(node, 'Ready')?.status === 'True' && hasNetwork && taints.length === 0;
}

/** Returns the whole list, with its metadata. */
export async function listWith(cluster: Cluster, path: string, query: Record<string, string>): Promise<Json> {
  const { code, text, object } = await cluster.ask('GET', `${path}?${new URLSearchParams(query)}`);
  if (code !== 200) throw new Error(`${code} ${text}`);
  return object;
}

/** @param query selects the objects, and has the `resourceVersion` after which each watch starts */
export function replayFrom(cluster: Cluster, client: TypedClient, query: Record<string, string>): Replay {
  const open = () => cluster.watch(`${client.path}?${new URLSearchParams(query)}`);
  return async (holds, limitSeconds) => {
    let watch = await open();
    const find = async (): Promise<Event | undefined> => {
      const found = watch.events.find(({ type, object }) => type !== 'ERROR' && holds(object, type));
      if (found === undefined && watch.hasEnded()) watch = await open();
      return found;
    };
    try {
      return (await until(`the watch sends: ${holds}`, find, limitSeconds)).object;
    } finally {
      watch.close();
    }
  };
}

/** Lists the objects of all namespaces. The watches cover one namespace, from the version of that list. */
export async function listAllAndReplay(
  cluster: Cluster,
  client: TypedClient,
  labelSelector: string,
): Promise<{ readonly items: readonly Json[]; readonly replay: Replay }> {
  const everywhere = client.path.replace(/\/namespaces\/[^/]+/, '');
  const { items, metadata } = await listWith(cluster, everywhere, { labelSelector });
  const { resourceVersion } = metadata;
  return { items, replay: replayFrom(cluster, client, { labelSelector, resourceVersion }) };
}

/** Waits until `count` pods exist that are not being deleted, and returns them. */
export async function untilCreated(pods: TypedClient, count: number): Promise<readonly Json[]> {
  const alive = (all: readonly Json[]) => all.filter(({ metadata }) => !metadata.deletionTimestamp);
  return alive(await pods.untilList((all) => alive(all).length === count, selector));
}

/** Waits until `count` pods exist, and then until each of them runs. */
export async function untilRunning(pods: TypedClient, count: number): Promise<void> {
  await Promise.all((await untilCreated(pods, count)).map((one) => pods.until(nameOf(one), isRunning)));
}

/**
 * Reads, updates and patches the status of an object. After each change, a new watch must show it.
 * @param patch adds the condition `StatusPatched`
 */
export async function testStatusChanges(
  t: Test,
  client: TypedClient,
  name: string,
  { replay, patch = { status: { conditions: [{ type: 'StatusPatched', status: 'True' }] } } }: StatusSteps,
): Promise<void> {
  t.equal(nameOf(await client.get(`${name}/status`)), name);
  const added = { type: 'StatusUpdate', status: 'True', reason: 'E2E', message: 'Set from a test' };
  await client.update(`${name}/status`, ({ status }) => {
    status.conditions = [...(status.conditions ?? []), added];
  });
  const updated = await replay((one) => nameOf(one) === name && conditionOf(one, added.type));
  t.match(conditionOf(updated, added.type), added);
  await client.patch(`${name}/status`, patch, merge);
  await replay((one) => nameOf(one) === name && conditionOf(one, 'StatusPatched'));
}

interface StatusSteps {
  readonly replay: Replay;
  readonly patch?: Json;
}
