/** Objects and steps that the tests of several kinds of workloads share. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import { labels, pod } from './objects.ts';
import type { Json } from './open-cluster.ts';
import type { TypedClient } from './typed-client.ts';

/** Selects the objects that `workload` returns, and their pods. */
export const selector = `app=${labels.app}`;

/** Returns an object with a selector and a pod template. The template has the image `first`. */
export function workload(name: string, spec: Json = {}, container: Json = {}): Json {
  const podSpec = pod('any', { image: 'first', ...container }, { terminationGracePeriodSeconds: 0 }).spec;
  const template = { metadata: { labels }, spec: podSpec };
  return { metadata: { name, labels }, spec: { selector: { matchLabels: labels }, template, ...spec } };
}

export function replicationController(name: string, replicas: number): Json {
  return workload(name, { replicas, selector: labels });
}

export function job(name: string, command: readonly string[], spec: Json = {}): Json {
  const template = { spec: pod('any', { command }, { restartPolicy: 'Never' }).spec };
  return { metadata: { name }, spec: { parallelism: 2, completions: 4, backoffLimit: 6, template, ...spec } };
}

export const nameOf = ({ metadata }: Json): string => metadata.name;
/** The image of a pod, or of an object's pod template. */
export const imageOf = ({ spec }: Json): string => (spec.template?.spec ?? spec).containers[0].image;
export const controllerOf = ({ metadata }: Json): Json =>
  metadata.ownerReferences?.find(({ controller }: Json) => controller);
export const conditionOf = ({ status }: Json, type: string): Json =>
  status?.conditions?.find((one: Json) => one.type === type);
export const isRunning = ({ metadata, status }: Json): boolean =>
  status.phase === 'Running' && !metadata.deletionTimestamp;
export const isReady = (one: Json): boolean => isRunning(one) && conditionOf(one, 'Ready')?.status === 'True';
export const isObserved = ({ metadata, status }: Json): boolean =>
  status.observedGeneration >= metadata.generation;

export function setImage(client: TypedClient, name: string, image: string): Promise<Json> {
  return client.update(name, ({ spec }) => Object.assign(spec.template.spec.containers[0], { image }));
}

export function setSpec(client: TypedClient, name: string, fields: Json): Promise<Json> {
  return client.update(name, ({ spec }) => Object.assign(spec, fields));
}

/** Waits until there are exactly `count` pods, and all of them are ready. */
export function untilReady(pods: TypedClient, count: number): Promise<readonly Json[]> {
  return pods.untilList((all) => all.length === count && all.every(isReady));
}

/** Checks a condition once a second, for `seconds`. Returns false as soon as the condition does not hold. */
export async function holdsFor(seconds: number, holds: () => Promise<boolean>): Promise<boolean> {
  for (let passed = 0; passed < seconds; passed += 1) {
    if (!(await holds())) return false;
    await sleep(1_000);
  }
  return await holds();
}

/** Reads, updates and patches the scale of an object that has one replica. */
export async function testScale(t: Test, client: TypedClient, name: string): Promise<void> {
  const scale = await client.get(`${name}/scale`);
  t.match(scale, { spec: { replicas: 1 }, status: { replicas: 1 } });
  const metadata = { ...scale.metadata, resourceVersion: '' };
  t.equal(
    (await client.put(`${name}/scale`, { ...scale, metadata, spec: { replicas: 2 } })).spec.replicas,
    2,
  );
  t.equal((await client.get(name)).spec.replicas, 2);
  const patch = { metadata: { creationTimestamp: null }, spec: { replicas: 4 }, status: { replicas: 0 } };
  await client.patch(`${name}/scale`, patch);
  t.equal((await client.get(name)).spec.replicas, 4);
}

/**
 * Lists all namespaces to find the only object with these labels, and deletes it with a deletecollection
 * request.
 */
export async function testCollection(t: Test, client: TypedClient, chosen: string): Promise<void> {
  t.equal((await client.listAll(chosen)).length, 1);
  await client.removeAll(chosen, { gracePeriodSeconds: 1 });
  t.same(await client.listAll(chosen), []);
}

/** Gives the object a label that no object of another test has. `unique=NAMESPACE` selects it. */
export function unique(object: Json, namespace: string): Json {
  return { ...object, metadata: { ...object.metadata, labels: { ...labels, unique: namespace } } };
}
