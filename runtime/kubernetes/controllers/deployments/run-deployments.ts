/**
 * The controller for the ReplicaSets of Deployments. `plan-deployment.ts` decides which to create and resize.
 */

import type { ApiObject, ObjectLike, Typed } from '../../api/objects/object-bytes.ts';
import type { Deployment } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { isStopped } from '../../api/service-commands.ts';
import { ApiError } from '../../api/status.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { claimableBy, controlledBy, ownerKeys } from '../../client/machinery/lookups.ts';
import { controllerOf, isControlledBy } from '../../client/machinery/ownership.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { statusUpdate } from '../../client/writes.ts';
import { openWorkloads } from '../workloads/open-workloads.ts';
import { isSameTemplate } from '../workloads/pod-template.ts';
import { isSingleWriter } from '../writers/one-writer.ts';
import { lateInMilliseconds } from './deployment-status.ts';
import { type DeploymentAction, type ObservedDeployment, planDeployment } from './plan-deployment.ts';
import { hashLabel } from './revisions.ts';

export function runDeployments(context: ControllerContext): void {
  const { clock, informers } = context;
  const deployments = openWorkloads(context, {
    kind: 'Deployment',
    resource: resources.deployments,
    component: 'deployment-controller',
  });
  const { client, send, record, failures } = deployments;
  const sets = informers.of(resources.replicaSets);
  const pods = informers.of(resources.pods);
  const claims = informers.of(resources.persistentVolumeClaims);
  // A rolling update of a stopped Deployment would start its old version again.
  const writesAlone = (deployment: ApiObject | null) =>
    isStopped(deployment ?? {}) || isSingleWriter(deployment, (key) => claims.lister.byKey(key));
  const isRecreated = (deployment: ObjectLike<Deployment> | null): boolean =>
    deployment?.spec?.strategy?.type === 'Recreate' || writesAlone(deployment);
  const keysOfSet = ownerKeys('Deployment', deployments.informer.lister);
  /**
   * Returns the Deployment to check when a pod changes. Only a Deployment with the strategy Recreate is
   * returned, because that strategy waits until all old pods have ended.
   */
  const keysOfPod = (pod: ApiObject): readonly string[] => {
    const owner = controllerOf(pod);
    const set =
      owner?.kind === 'ReplicaSet' ? sets.lister.get(pod.metadata.namespace ?? '', owner.name ?? '') : null;
    const keys = set === null ? [] : keysOfSet(set);
    return keys.filter((key) => isRecreated(deployments.informer.lister.byKey(key)));
  };
  const observe = async (known: Typed<Deployment>): Promise<ObservedDeployment> => {
    const nowMilliseconds = clock.wallNow();
    const creationError = failures.get(keyOf(known))?.message ?? null;
    const candidates = claimableBy(sets.lister, known);
    const deployment = await deployments.confirm(known, candidates);
    const living = isRecreated(known)
      ? candidates
          .flatMap(({ metadata }) => controlledBy(pods.lister, metadata))
          .filter((pod) => !hasEnded(pod))
      : [];
    const running = new Set(living.map((pod) => controllerOf(pod)?.uid ?? ''));
    return {
      deployment,
      isSingleWriter: writesAlone(known),
      sets: candidates,
      running,
      creationError,
      nowMilliseconds,
    };
  };
  const createSet = async ({ deployment, write }: DeploymentAction): Promise<void> => {
    const key = keyOf(deployment);
    try {
      await send(deployment, write);
      failures.delete(key);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.reason === 'AlreadyExists') await countCollision(deployment, write);
      failures.set(key, { reason: 'FailedCreate', message: error.message });
      const message = `Failed to create new replica set "${nameOf(write)}": ${error.message}`;
      record(deployment, { type: 'Warning', reason: 'ReplicaSetCreateError', message });
      throw error;
    }
  };
  /**
   * Increases `collisionCount` if the name of the new ReplicaSet is taken by another object. This changes the
   * hash in the name.
   */
  const countCollision = async (
    deployment: ObjectLike<Deployment>,
    write: DeploymentAction['write'],
  ): Promise<void> => {
    const { namespace = '' } = deployment.metadata;
    const existing = await client.get(refIn(resources.replicaSets, { namespace, name: nameOf(write) }));
    const { spec, status } = deployment;
    const { template = {} } = existing.spec ?? {};
    const isOwn =
      isControlledBy(existing, deployment) && isSameTemplate(template, spec?.template ?? {}, hashLabel);
    if (isOwn) throw new ApiError('Conflict', 'the informer does not show the new ReplicaSet yet');
    const collisionCount = (status?.collisionCount ?? 0) + 1;
    await send(deployment, statusUpdate(resources.deployments, deployment, { ...status, collisionCount }));
    throw new ApiError('Conflict', 'the name of the new ReplicaSet is taken, and another one is tried');
  };
  deployments.run({
    name: 'deployments',
    workers: 5,
    owned: [sets],
    sources: [{ informer: pods, keysOf: keysOfPod }],
    reads: [claims],
    observe,
    plan: planDeployment,
    act: async (action) => {
      if (action.kind === 'create set') await createSet(action);
      else await send(action.deployment, action.write);
      if (action.event !== undefined) record(action.deployment, action.event);
    },
    againAfter: ({ deployment, nowMilliseconds }) =>
      lateInMilliseconds(deployment as unknown as Deployment, nowMilliseconds) || null,
  });
}

function nameOf(write: DeploymentAction['write']): string {
  return write.kind === 'create' ? (write.object.metadata.name ?? '') : '';
}
