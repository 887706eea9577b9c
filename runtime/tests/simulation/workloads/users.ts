/** The users of a cluster: they create, change and delete applications, and evict pods. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, listAt, numberAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { isReady } from '../../../kubernetes/client/machinery/pod-state.ts';
import { type ResourceName, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { pick } from '../../../raft/testing/seeded-random.ts';
import type { Machines } from './machines.ts';
import type { World } from './world.ts';

export interface Application {
  readonly of: ResourceName;
  readonly name: string;
  /** The minimum number of pods that must remain after evictions; null without a budget. */
  least: number | null;
}

const namespace = 'default';
/**
 * Controllers may notice a disruption only after this delay. Until then, they may allow too many evictions.
 */
const excusedMilliseconds = 120_000;
const tolerations = ['not-ready', 'unreachable'].map((key) => ({
  key: `node.kubernetes.io/${key}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 10,
}));

export class Users {
  applications: Application[] = [];
  evictions = 0;
  /** The number of applications that were created. */
  made = 0;
  readonly #world: World;
  readonly #machines: Machines;
  /** For each application, the times at which its pods were disrupted by something other than an eviction. */
  readonly #disruptions = new Map<string, number[]>();
  readonly #evicted = new Set<string>();

  constructor(world: World, machinesOf: (onDisruption: (pod: ApiObject) => void) => Machines) {
    this.#world = world;
    this.#machines = machinesOf((pod) => this.#noteDisruption(pod));
  }

  get machines(): Machines {
    return this.#machines;
  }

  /** Counts the pods that controllers and users delete. */
  watchDeletions(): void {
    this.#machines.pods.listen(({ old, next }) => {
      if (old === null || isSet(old.metadata, 'deletionTimestamp')) return;
      if (next !== null && !isSet(next.metadata, 'deletionTimestamp')) return;
      if (!this.#evicted.has(old.metadata.uid ?? '')) this.#noteDisruption(old);
    });
  }

  /**
   * Does something that users do. Errors are expected, because other participants change the same objects.
   */
  async act(): Promise<void> {
    const { random } = this.#world;
    const work = pick(random, [
      () => this.create(),
      () => this.#scale(),
      () => this.#scale(),
      () => this.#update(),
      () => this.#remove(),
      () => this.#evictAll(),
      () => this.#evictAll(),
    ]);
    await work().catch(() => {});
  }

  async create(): Promise<void> {
    const { client, random } = this.#world;
    this.made += 1;
    const of = pick<ResourceName>(random, [
      resources.deployments,
      resources.deployments,
      resources.statefulSets,
      resources.daemonSets,
      resources.jobs,
    ]);
    const name = `${of.resource}-${this.made}`;
    const replicas = 1 + Math.floor(random() * 4);
    await client.create(of, this.#objectOf(of, name, replicas));
    const selector = { app: name };
    // Make the Service headless, because only the agent's API server assigns addresses.
    const spec = { clusterIP: 'None', selector, ports: [{ port: 80 }] };
    await client.create(resources.services, {
      kind: 'Service',
      apiVersion: 'v1',
      metadata: { name, namespace },
      spec,
    });
    const hasBudget = [resources.deployments, resources.statefulSets].includes(of) && random() < 0.7;
    const application: Application = { of, name, least: null };
    this.applications.push(application);
    if (!hasBudget) return;
    await client.create(resources.podDisruptionBudgets, {
      kind: 'PodDisruptionBudget',
      apiVersion: 'policy/v1',
      metadata: { name, namespace },
      spec: { minAvailable: Math.max(1, replicas - 1), selector: { matchLabels: selector } },
    });
    application.least = Math.max(1, replicas - 1);
  }

  #objectOf(of: ResourceName, name: string, replicas: number): ApiObject {
    const { random } = this.#world;
    const labels = { app: name };
    const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '50m' } } }];
    const spec = { containers, tolerations, terminationGracePeriodSeconds: 5 };
    const template = { metadata: { labels }, spec };
    const head = { apiVersion: `${of.group}/${of.version}`, metadata: { name, namespace } };
    const common = { selector: { matchLabels: labels }, template };
    switch (of) {
      case resources.deployments: {
        const type = pick(random, ['RollingUpdate', 'RollingUpdate', 'Recreate']);
        return { ...head, kind: 'Deployment', spec: { ...common, replicas, strategy: { type } } };
      }
      case resources.statefulSets: {
        const podManagementPolicy = pick(random, ['OrderedReady', 'Parallel']);
        return {
          ...head,
          kind: 'StatefulSet',
          spec: { ...common, replicas, podManagementPolicy, serviceName: 's' },
        };
      }
      case resources.daemonSets:
        return { ...head, kind: 'DaemonSet', spec: common };
      default: {
        const restarted = { ...template, spec: { ...spec, restartPolicy: 'Never' } };
        const counts = { completions: replicas + 1, parallelism: replicas, backoffLimit: 20 };
        const completionMode = pick(random, ['Indexed', 'NonIndexed']);
        return { ...head, kind: 'Job', spec: { template: restarted, completionMode, ...counts } };
      }
    }
  }

  #pickOne(kinds: readonly ResourceName[]): Application | null {
    const fitting = this.applications.filter(({ of }) => kinds.includes(of));
    return fitting.length === 0 ? null : pick(this.#world.random, fitting);
  }

  async #scale(): Promise<void> {
    const { client, random } = this.#world;
    const one = this.#pickOne([resources.deployments, resources.statefulSets]);
    if (one === null) return;
    const replicas = Math.max((one.least ?? -1) + 1, Math.floor(random() * 6));
    await client.patch(
      { ...one.of, namespace, name: one.name },
      { kind: 'merge', body: { spec: { replicas } } },
    );
  }

  async #update(): Promise<void> {
    const { client, random } = this.#world;
    const one = this.#pickOne([resources.deployments, resources.statefulSets, resources.daemonSets]);
    if (one === null) return;
    const annotations = { version: String(Math.floor(random() * 1e6)) };
    const body = { spec: { template: { metadata: { annotations } } } };
    await client.patch({ ...one.of, namespace, name: one.name }, { kind: 'merge', body });
  }

  async #remove(): Promise<void> {
    const { client, random } = this.#world;
    const one = this.#pickOne([
      resources.deployments,
      resources.statefulSets,
      resources.daemonSets,
      resources.jobs,
    ]);
    if (one === null || this.applications.length < 3) return;
    const propagation = pick(random, ['Background', 'Foreground'] as const);
    await client.remove({ ...one.of, namespace, name: one.name }, { propagation });
    this.applications = this.applications.filter((other) => other !== one);
    await client.remove({ ...resources.services, namespace, name: one.name });
    if (one.least !== null)
      await client.remove({ ...resources.podDisruptionBudgets, namespace, name: one.name });
  }

  /** Evicts all pods of a machine, as `kubectl drain` does, and checks the budgets after each eviction. */
  async #evictAll(): Promise<void> {
    const { client, random } = this.#world;
    const { name } = pick(random, this.#machines.all);
    for (const pod of this.#machines.pods.lister.all()) {
      if ((pod.spec as { nodeName?: string }).nodeName !== name) continue;
      const { metadata } = pod;
      this.#evicted.add(metadata.uid ?? '');
      const ref = { ...refIn(resources.pods, metadata), subresource: 'eviction' };
      const eviction = {
        kind: 'Eviction',
        apiVersion: 'policy/v1',
        metadata: { name: metadata.name, namespace },
      };
      const wasReady = isReady(pod);
      const isEvicted = await client.post(ref, eviction as ApiObject).then(
        () => true,
        () => false,
      );
      if (!isEvicted) this.#evicted.delete(metadata.uid ?? '');
      else if (wasReady) await this.#checkBudget(pod);
    }
  }

  async #checkBudget({ metadata }: ApiObject): Promise<void> {
    const { client, time, fail } = this.#world;
    this.evictions += 1;
    const app = metadata.labels?.app ?? '';
    const least = this.applications.find(({ name }) => name === app)?.least ?? null;
    if (least === null) return;
    const { items } = await client.list({ ...resources.pods, namespace });
    const ready = items.filter(
      (pod) => pod.metadata.labels?.app === app && isReady(pod) && !isSet(pod.metadata, 'deletionTimestamp'),
    ).length;
    const excused = (this.#disruptions.get(app) ?? []).filter(
      (atMilliseconds) => time.now - atMilliseconds < excusedMilliseconds,
    ).length;
    if (ready + excused < least)
      fail('budgets are respected', `an eviction left ${ready} ready pods of ${app}, but ${least} must stay`);
  }

  #noteDisruption({ metadata }: ApiObject): void {
    const app = metadata.labels?.app ?? '';
    this.#disruptions.set(app, [...(this.#disruptions.get(app) ?? []), this.#world.time.now]);
  }

  /** Returns why the application does not have the state that its users want; null if it has. */
  async problemOf(application: Application): Promise<string | null> {
    const problem = await this.#findProblem(application);
    if (problem === null) return null;
    const pods = this.#podsOf(application).map(
      (pod) =>
        `${pod.metadata.name} ${stringAt(pod, 'spec', 'nodeName') || 'without a node'} ${stringAt(pod, 'status', 'phase')}${isReady(pod) ? ' ready' : ''}${isSet(pod.metadata, 'deletionTimestamp') ? ' deleted' : ''}`,
    );
    return `${problem}; its pods: ${pods.join(', ')}`;
  }

  async #countEndpoints(name: string): Promise<number> {
    const { items } = await this.#world.client.list({ ...resources.endpointSlices, namespace });
    const slices = items.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name);
    const endpoints = slices.flatMap((slice) => listAt(slice, 'endpoints')) as readonly {
      conditions?: { ready?: boolean };
    }[];
    return endpoints.filter(({ conditions }) => conditions?.ready === true).length;
  }

  #podsOf({ name }: Application): readonly ApiObject[] {
    return this.#machines.pods.lister.all().filter(({ metadata }) => metadata.labels?.app === name);
  }

  async #findProblem(application: Application): Promise<string | null> {
    const { of, name } = application;
    const object = await this.#world.client.find({ ...of, namespace, name });
    if (object === null) return `${name} is missing`;
    if (of === resources.jobs) {
      const conditions =
        (object.status as { conditions?: { type: string; status: string }[] })?.conditions ?? [];
      const isOver = conditions.some(
        ({ type, status }) => ['Complete', 'Failed'].includes(type) && status === 'True',
      );
      return isOver ? null : `${name} has not finished: ${JSON.stringify(object.status)}`;
    }
    const isDaemon = of === resources.daemonSets;
    const wanted = isDaemon ? this.#machines.all.length : numberAt(object, 'spec', 'replicas');
    const pods = this.#podsOf(application);
    const lost = pods.find(
      (pod) => !this.#machines.all.some((machine) => machine.name === stringAt(pod, 'spec', 'nodeName')),
    );
    if (lost !== undefined) return `${lost.metadata.name} is not on a machine of the cluster`;
    const ready = pods.filter(isReady).length;
    const [shown, updated] = isDaemon
      ? ['numberReady', 'updatedNumberScheduled']
      : ['readyReplicas', 'updatedReplicas'];
    const status = [shown, updated].map((field) => numberAt(object, 'status', field as string));
    const isCurrent = numberAt(object, 'status', 'observedGeneration') === object.metadata.generation;
    const isDone =
      isCurrent && pods.length === wanted && ready === wanted && status.every((count) => count === wanted);
    if (isDone) {
      const served = await this.#countEndpoints(name);
      return served === ready
        ? null
        : `the Service ${name} has ${served} ready endpoints, but ${ready} pods are ready`;
    }
    return `${name} wants ${wanted} pods, but has ${pods.length}, of which ${ready} are ready; status ${JSON.stringify(object.status)}`;
  }
}
