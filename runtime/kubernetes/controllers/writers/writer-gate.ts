/**
 * Every controller creates its pods through this gate, which enforces `one-writer.ts` and `trivet stop`. A
 * pod that must wait is not created at all, so no node can start it, neither by its `nodeName` nor from a
 * local copy.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { hasCondition, isDeleted } from '../../api/objects/object-state.ts';
import { isStopped } from '../../api/service-commands.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import type { Informers } from '../../client/machinery/informers.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { eventRecorder, type RecordEvent } from '../../client/machinery/record-events.ts';
import { type ResourceName, resources } from '../../client/object-ref.ts';
import { perform, removalOf } from '../../client/writes.ts';
import { titleOf, writtenClaims } from './claim-use.ts';
import { exclusiveClaims, isMigration, sharingAnnotation, sharingOf } from './one-writer.ts';
import { explainPendingUpgrade } from './pending-upgrades.ts';
import {
  describeWait,
  explainWait,
  findObstacles,
  isOutdated,
  type Turns,
  waitReason,
} from './plan-turns.ts';

/** A controller asks again after this time, because it does not watch all objects that decide the answer. */
export const askAgainMilliseconds = 500;

const workloadResources: Readonly<Record<string, ResourceName>> = {
  Deployment: resources.deployments,
  ReplicaSet: resources.replicaSets,
  ReplicationController: resources.replicationControllers,
  StatefulSet: resources.statefulSets,
  DaemonSet: resources.daemonSets,
};

/** The controllers and the scheduler of one term share their informers, and must share one gate. */
const gates = new WeakMap<Informers, WriterGate>();

export function writerGateOf(context: ControllerContext): WriterGate {
  const gate = gates.get(context.informers) ?? new WriterGate(context);
  gates.set(context.informers, gate);
  return gate;
}

export class WriterGate {
  readonly #context: ControllerContext;
  readonly #record: RecordEvent;
  /** The creations of writers that have begun. Their checks may have missed a task that is newer. */
  readonly #creations = new Set<Promise<unknown>>();
  /** The last event of each owner. An owner that changes is a new object, and gets its event again. */
  readonly #told = new WeakMap<ApiObject, string>();

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#record = eventRecorder({
      ...context,
      client: context.clientOf('job-controller'),
      component: 'one-writer',
    });
  }

  /** Calls `create` and resolves with null, or resolves with the reason why the pod must wait. */
  async admit(owner: ApiObject, pod: ApiObject, create: () => Promise<unknown>): Promise<string | null> {
    const createUnless = async (wait: string | null): Promise<string | null> => {
      if (wait === null) await create();
      else if (this.#told.get(owner) !== wait) {
        this.#told.set(owner, wait);
        void this.#record(owner, { type: 'Normal', reason: waitReason, message: wait });
      }
      return wait;
    };
    if (await this.#isStopped(owner)) return createUnless('It waits for "trivet start".');
    if (writtenClaims(pod).length === 0) return createUnless(null);
    if (owner.kind === 'Job') return createUnless(await this.makeWay(owner));
    const creation = this.#explainWait(owner, pod).then(createUnless);
    this.#creations.add(creation);
    return creation.finally(() => this.#creations.delete(creation));
  }

  /** Ends the writers of the task's claims. Resolves with null if none is left, or else with a reason. */
  async makeWay(task: ApiObject): Promise<string | null> {
    if (!isMigration(task) || writtenClaims(task).length === 0) return null;
    const { manager, clientOf } = this.#context;
    const { namespace = '' } = task.metadata;
    await Promise.allSettled(this.#creations);
    const turns = await this.#observe(namespace);
    // The informer may not show the newest pods yet.
    const { items } = await manager.list({ ...resources.pods, namespace });
    const obstacles = findObstacles(task, { ...turns, pods: items });
    for (const { pod, workload, claim } of obstacles) {
      if (isDeleted(pod)) continue;
      await perform(clientOf('job-controller'), removalOf(resources.pods, pod));
      const message = `Stopped the pod ${pod.metadata.name}, because ${titleOf(task)} writes to the PVC ${claim}. If both may write at once, give one of them the annotation ${sharingAnnotation}: "true".`;
      void this.#record(workload, { type: 'Normal', reason: 'StoppedForClaim', message });
    }
    const [first] = obstacles;
    return first === undefined ? null : describeWait(first.workload, first.claim);
  }

  async #isStopped(owner: ApiObject): Promise<boolean> {
    const { kind, name = '' } = controllerOf(owner) ?? {};
    if (kind !== 'Deployment') return isStopped(owner);
    const { synced, lister } = this.#context.informers.of(resources.deployments);
    await synced;
    return isStopped(lister.get(owner.metadata.namespace ?? '', name) ?? {});
  }

  /** The order of the reads follows that of an upgrade: the task, the record of its release, the template. */
  async #explainWait(owner: ApiObject, pod: ApiObject): Promise<string | null> {
    const { manager } = this.#context;
    const { namespace = '' } = owner.metadata;
    const turns = await this.#observe(namespace);
    const workload = turns.workloadOf(pod) ?? owner;
    if (sharingOf(workload) === 'true' || exclusiveClaims(pod, turns.findClaim).length === 0) return null;
    const wait =
      explainWait(workload, pod, turns) ?? (await explainPendingUpgrade(manager, { workload, pod }, turns));
    if (wait !== null) return wait;
    const fieldSelector = `metadata.name=${workload.metadata.name}`;
    const { items } = await manager.list({ ...workloadResources[workload.kind]!, namespace, fieldSelector });
    return items.some((newest) => isOutdated(owner, newest))
      ? `${titleOf(workload)} has a newer template, so no pod of this one may write to its PVC.`
      : null;
  }

  async #observe(namespace: string): Promise<Turns> {
    const { informers } = this.#context;
    const { pods, jobs, services, nodes, persistentVolumeClaims: claims } = resources;
    const all: ResourceName[] = [pods, jobs, services, nodes, claims, ...Object.values(workloadResources)];
    await Promise.all(all.map((resource) => informers.of(resource).synced));
    const listOf = (resource: ResourceName) => informers.of(resource).lister.inNamespace(namespace);
    const ownerOf = (object: ApiObject): ApiObject | null => {
      const { kind = '', name = '', uid } = controllerOf(object) ?? {};
      if (!Object.hasOwn(workloadResources, kind)) return null;
      const owner = informers.of(workloadResources[kind]!).lister.get(namespace, name);
      return owner?.metadata.uid === uid ? owner : null;
    };
    return {
      pods: listOf(pods),
      jobs: listOf(jobs),
      services: listOf(services),
      findClaim: (key) => informers.of(claims).lister.byKey(key),
      workloadOf: (pod) => {
        const owner = ownerOf(pod);
        return owner?.kind === 'ReplicaSet' ? (ownerOf(owner) ?? owner) : owner;
      },
      isNodeReady: (name) => hasCondition(informers.of(nodes).lister.get('', name), 'Ready'),
    };
  }
}
