/**
 * Replaces the pods of a Deployment step by step after its template has changed: the ReplicaSet with the new
 * template grows while the others shrink. (pkg/controller/deployment) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Deployment, ReplicaSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';
import { claimOwned } from '../../client/machinery/ownership.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { resources } from '../../client/object-ref.ts';
import { isSameStatus, removalOf, statusUpdate, type Write } from '../../client/writes.ts';
import { deploymentStatus, isComplete } from './deployment-status.ts';
import {
  type Limits,
  limitsOf,
  planRecreation,
  planRollingUpdate,
  planScaling,
  type SizedSet,
  type Sizes,
} from './plan-sizes.ts';
import {
  annotatedNumber,
  annotationNames,
  findRevisions,
  newestAnnotations,
  newReplicaSet,
  obsoleteRevisions,
  type Revisions,
} from './revisions.ts';

export interface ObservedDeployment {
  readonly deployment: ApiObject;
  /** The ReplicaSets that the Deployment owns or may adopt. */
  readonly sets: readonly ApiObject[];
  /** Whether it counts as having the strategy Recreate, whatever its spec says (`../writers/`). */
  readonly isSingleWriter?: boolean;
  /** UIDs of the ReplicaSets with pods that have not ended. Only the strategy Recreate needs this set. */
  readonly running: ReadonlySet<string>;
  /** Why the last ReplicaSet could not be created; null if there was no error. */
  readonly creationError: string | null;
  readonly nowMilliseconds: number;
}

export interface DeploymentAction {
  /** `create set` creates a ReplicaSet, whose name may already be taken. */
  readonly kind: 'create set' | 'write';
  readonly deployment: ApiObject;
  readonly write: Write;
  readonly event?: EventText;
}

export function planDeployment(observed: ObservedDeployment): readonly DeploymentAction[] {
  const { deployment: object } = observed;
  const { owned, writes } = claimOwned(object, resources.replicaSets, observed.sets);
  const plan = planStep(observed, object, owned as unknown as readonly ReplicaSet[]);
  const { creationError, revisions, newest } = plan;
  const resized = isDeleted(object)
    ? []
    : [
        ...(newest === null ? [] : changeOf(plan, newest, true)),
        ...revisions.old.flatMap((set) => changeOf(plan, set, false)),
      ];
  const status = planStatus(plan, observed.nowMilliseconds);
  return [
    ...writes.map((write) => ({ kind: 'write', deployment: object, write }) as const),
    // If a creation has failed, write the status first. The next attempt to create the ReplicaSet may fail
    // too, and the rest of the plan would then be skipped.
    ...(creationError === null ? [...resized, ...status] : [...status, ...resized]),
  ];
}

/** The next step of a Deployment. */
interface Step {
  readonly object: ApiObject;
  readonly deployment: Deployment;
  readonly sets: readonly ReplicaSet[];
  readonly revisions: Revisions;
  /**
   * The ReplicaSet with the current template, even if it does not exist yet. Null if it does not exist and
   * must not be created now.
   */
  readonly newest: ReplicaSet | null;
  readonly creationError: string | null;
  readonly limits: Limits;
  readonly sizes: Sizes;
  /** False if only the number of replicas changes. */
  readonly isRollout: boolean;
}

function planStep(observed: ObservedDeployment, object: ApiObject, sets: readonly ReplicaSet[]): Step {
  const stored = object as unknown as Deployment;
  const deployment = observed.isSingleWriter
    ? ({ ...stored, spec: { ...stored.spec, strategy: { type: 'Recreate' } } } as Deployment)
    : stored;
  const limits = limitsOfDeployment(deployment);
  const revisions = findRevisions(deployment, sets);
  const isStopped = isDeleted(object) || deployment.spec?.paused === true;
  const isRollout = !isStopped && !isResized(sets, limits.replicas);
  const created = (): ReplicaSet =>
    newReplicaSet(deployment, newestAnnotations(deployment, {}, revisions.old));
  const newest = revisions.next ?? (isRollout ? created() : null);
  const creationError = revisions.next === null ? observed.creationError : null;
  const sizes = sizesOf(deployment, { next: newest, old: revisions.old }, limits, observed, isRollout);
  return { object, deployment, sets, revisions, newest, creationError, limits, sizes, isRollout };
}

/** Plans the status, and the deletion of old revisions if the update is complete. */
function planStatus(step: Step, nowMilliseconds: number): readonly DeploymentAction[] {
  const { object, deployment, sets, revisions, newest, creationError, limits, sizes, isRollout } = step;
  const all = newest === null || revisions.next !== null ? sets : [...sets, newest];
  const status = deploymentStatus({
    deployment,
    sets,
    limits,
    isRollout,
    nowMilliseconds,
    creationError,
    next: newest?.metadata?.name ?? null,
    isCreating: revisions.next === null,
    total: all.reduce((sum, set) => sum + sizeOf(set, sizes), 0),
  });
  const isDone = deployment.spec?.paused === true || (isRollout && isComplete(deployment, status));
  const revision = creationError === null && newest !== null ? revisionText(step, newest) : undefined;
  return [
    ...statusChange(object, status, revision),
    ...(isDone && !isDeleted(object) ? removals(object, revisions) : []),
  ];
}

function revisionText({ deployment, revisions }: Step, { metadata }: ReplicaSet): string | undefined {
  return newestAnnotations(deployment, metadata?.annotations ?? {}, revisions.old)[annotationNames.revision];
}

function sizeOf({ metadata, spec }: ReplicaSet, sizes: Sizes): number {
  return sizes.get(metadata?.name ?? '') ?? spec?.replicas ?? 0;
}

function limitsOfDeployment({ spec }: Deployment): Limits {
  const { replicas = 1, strategy } = spec ?? {};
  if (strategy?.type === 'Recreate') return { replicas, maxSurge: 0, maxUnavailable: 0 };
  const { maxSurge, maxUnavailable } = strategy?.rollingUpdate ?? {};
  return limitsOf(replicas, maxSurge, maxUnavailable);
}

/** Whether `replicas` of the Deployment changed after it last resized its ReplicaSets. */
function isResized(sets: readonly ReplicaSet[], replicas: number): boolean {
  return sets
    .filter(({ spec }) => (spec?.replicas ?? 0) > 0)
    .map(({ metadata }) => annotatedNumber(metadata?.annotations ?? {}, annotationNames.desired))
    .some((desired) => desired !== null && desired !== replicas);
}

function sizesOf(
  { spec }: Deployment,
  { next, old }: Revisions,
  limits: Limits,
  { running }: ObservedDeployment,
  isRollout: boolean,
): Sizes {
  const isRecreated = spec?.strategy?.type === 'Recreate';
  const others = old.map(sizedSet);
  if (next === null || !isRollout)
    return planScaling(limits, next === null ? null : sizedSet(next), others, !isRecreated);
  if (!isRecreated) return planRollingUpdate(limits, sizedSet(next), others);
  const oldPodsRun = old.some(({ metadata }) => running.has(metadata?.uid ?? ''));
  return planRecreation(limits, sizedSet(next), others, oldPodsRun);
}

function sizedSet({ metadata, spec, status }: ReplicaSet): SizedSet {
  return {
    name: metadata?.name ?? '',
    replicas: spec?.replicas ?? 0,
    available: status?.availableReplicas ?? 0,
    createdAt: metadata?.creationTimestamp ?? '',
    maxBefore: annotatedNumber(metadata?.annotations ?? {}, annotationNames.max),
  };
}

/**
 * Plans the creation or the update of one ReplicaSet. An old ReplicaSet keeps its annotations and settings,
 * because these belong to its revision.
 */
function changeOf(step: Step, set: ReplicaSet, isNewest: boolean): readonly DeploymentAction[] {
  const { deployment, object, limits, sizes, revisions } = step;
  const { metadata, spec } = set;
  const { name = '', annotations: existing = {} } = metadata ?? {};
  const before = spec?.replicas ?? 0;
  const replicas = sizeOf(set, sizes);
  const isNew = isNewest && revisions.next === null;
  const own = isNewest ? newestAnnotations(deployment, existing, revisions.old) : existing;
  const isSized = sizes.has(name) && (replicas > 0 || before > 0 || isNew);
  const annotations = isSized ? { ...own, ...sizeAnnotations(limits) } : own;
  const settings = isNewest ? { minReadySeconds: deployment.spec?.minReadySeconds ?? 0 } : {};
  const changed = {
    ...set,
    metadata: { ...metadata, annotations },
    spec: { ...spec, ...settings, replicas },
  };
  const isKept =
    replicas === before &&
    isSame(annotations, existing) &&
    (changed.spec.minReadySeconds ?? 0) === (spec?.minReadySeconds ?? 0);
  if (isKept && !isNew) return [];
  const write = { of: resources.replicaSets, object: changed as unknown as ApiObject };
  const event = replicas === before ? {} : { event: scaledEvent(name, before, replicas) };
  return isNew
    ? [{ kind: 'create set', deployment: object, write: { kind: 'create', ...write }, ...event }]
    : [{ kind: 'write', deployment: object, write: { kind: 'update', ...write }, ...event }];
}

function sizeAnnotations({ replicas, maxSurge }: Limits): Readonly<Record<string, string>> {
  return {
    [annotationNames.desired]: String(replicas),
    [annotationNames.max]: String(replicas + maxSurge),
  };
}

function scaledEvent(name: string, before: number, replicas: number): EventText {
  const direction = replicas > before ? 'up' : 'down';
  const message = `Scaled ${direction} replica set ${name} from ${before} to ${replicas}`;
  return { type: 'Normal', reason: 'ScalingReplicaSet', message };
}

/** @param revision undefined if the Deployment keeps its revision */
function statusChange(
  object: ApiObject,
  status: object,
  revision: string | undefined,
): readonly DeploymentAction[] {
  const before = object.metadata.annotations ?? {};
  const annotations = revision === undefined ? before : { ...before, [annotationNames.revision]: revision };
  if (isSameStatus(status, object.status) && isSame(annotations, before)) return [];
  const changed = { ...object, metadata: { ...object.metadata, annotations } };
  const write = statusUpdate(resources.deployments, changed, status);
  return [{ kind: 'write', deployment: object, write }];
}

function removals(object: ObjectLike<Deployment>, { old }: Revisions): readonly DeploymentAction[] {
  const { revisionHistoryLimit = 10 } = object.spec ?? {};
  return obsoleteRevisions(old, revisionHistoryLimit).map((set) => ({
    kind: 'write',
    deployment: object,
    write: removalOf(resources.replicaSets, set as unknown as ApiObject),
  }));
}
