/** The controller that keeps the status of disruption budgets up to date. Evictions depend on this status. */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Scale } from '../../api/schemas/generated/types/api-autoscaling-v1.ts';
import type { PodDisruptionBudget } from '../../api/schemas/generated/types/api-policy-v1.ts';
import { selects } from '../../apiserver/kinds/meta/selection.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { type DiscoveredResource, discoverResources } from '../../client/discover.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { controlledBy, selectorLookup, withLabels } from '../../client/machinery/lookups.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { evictionMilliseconds, type ObservedBudget, planBudget } from './plan-budget.ts';

/** Owners of other kinds are not watched, so their scale is read again after this time. */
const unwatchedMilliseconds = 30_000;
const budgetsOfPod = selectorLookup<PodDisruptionBudget>(({ spec }) => spec?.selector?.matchLabels);

export function runBudgets(context: ControllerContext): void {
  const { clock, informers } = context;
  const client = context.clientOf('disruption-controller');
  const budgets = informers.of(resources.podDisruptionBudgets);
  const pods = informers.of(resources.pods);
  const scalable: Readonly<Record<string, Informer>> = {
    ReplicaSet: informers.of(resources.replicaSets),
    Deployment: informers.of(resources.deployments),
    StatefulSet: informers.of(resources.statefulSets),
    ReplicationController: informers.of(resources.replicationControllers),
  };
  const scaleOf = ownerScales(client, scalable);
  const selected = (budget: ObjectLike<PodDisruptionBudget>, pod: ApiObject): boolean => {
    const { selector } = budget.spec ?? {};
    return selector ? selects(selector, pod.metadata.labels) === true : false;
  };
  const keysOfPod = (pod: ApiObject): readonly string[] =>
    budgetsOfPod(budgets.lister, pod)
      .filter((budget) => selected(budget, pod))
      .map(keyOf);
  /** The set ends a cycle of owners. */
  const withOwned = (owner: ApiObject): readonly ApiObject[] => {
    const found = new Set([owner]);
    for (const { metadata } of found)
      for (const { lister } of Object.values(scalable))
        for (const one of controlledBy(lister, metadata)) found.add(one);
    return [...found];
  };
  const keysOfOwner = (owner: ApiObject): readonly string[] =>
    budgets.lister.inNamespace(owner.metadata.namespace ?? '').length === 0
      ? []
      : withOwned(owner)
          .flatMap(({ metadata }) => controlledBy(pods.lister, metadata))
          .flatMap(keysOfPod);
  runWriter<ObservedBudget>(context, client, {
    name: 'disruption budgets',
    sources: [
      budgets,
      { informer: pods, keysOf: keysOfPod },
      ...Object.values(scalable).map((informer) => ({ informer, keysOf: keysOfOwner })),
    ],
    observe: async (key) => {
      const budget = budgets.lister.byKey(key);
      const nowMilliseconds = clock.wallNow();
      if (budget === null) return { budget, pods: [], scale: 0, nowMilliseconds };
      const found = withLabels(
        pods.lister,
        budget.metadata.namespace ?? '',
        budget.spec?.selector?.matchLabels ?? {},
      ).filter((pod) => selected(budget, pod));
      return { budget, pods: found, scale: needsScale(budget) ? await scaleOf(found) : 0, nowMilliseconds };
    },
    plan: planBudget,
    againAfter: ({ budget, pods: found }) => {
      const kinds = found.flatMap((pod) => controllerOf(pod)?.kind ?? []);
      if (budget !== null && needsScale(budget) && kinds.some((kind) => !Object.hasOwn(scalable, kind)))
        return unwatchedMilliseconds;
      const { disruptedPods } = budget?.status ?? {};
      return Object.keys(disruptedPods ?? {}).length === 0 ? null : evictionMilliseconds;
    },
  });
}

/** A budget with a plain number in `minAvailable` does not depend on the owners of its pods. */
function needsScale(budget: ObjectLike<PodDisruptionBudget>): boolean {
  return typeof budget.spec?.minAvailable !== 'number';
}

/** Returns the sum of the replicas, or why it is unknown. Rejects with `ApiError`. */
type ScaleOf = (pods: readonly ApiObject[]) => Promise<number | string>;

/**
 * Finds out how many replicas the controllers of some pods want. (pkg/controller/disruption)
 * @param watched the informers of the built-in kinds, by kind. For an owner of another kind, the subresource
 * `scale` is read from the API.
 */
function ownerScales(client: ApiClient, watched: Readonly<Record<string, Informer>>): ScaleOf {
  let discovered: readonly DiscoveredResource[] = [];
  /** Returns the topmost watched owner, which sets the replicas: for a ReplicaSet, its Deployment. */
  const watchedOwner = (object: ApiObject): ApiObject | null => {
    const owner = controllerOf(object);
    const informer = watched[owner?.kind ?? ''];
    const found = informer?.lister.get(object.metadata.namespace ?? '', owner?.name ?? '') ?? null;
    if (found === null || found.metadata.uid !== owner?.uid) return null;
    return watchedOwner(found) ?? found;
  };
  /** Returns the subresource `scale` of the pod's owner; null if the owner or the subresource is missing. */
  const askedScale = async (pod: ApiObject): Promise<ApiObject | null> => {
    const { apiVersion, kind, name = '', uid } = controllerOf(pod) ?? {};
    const isOwner = (one: DiscoveredResource): boolean =>
      one.kind === kind && [one.group, one.version].filter(Boolean).join('/') === apiVersion;
    if (!discovered.some(isOwner)) discovered = (await discoverResources(client)).resources;
    const of = discovered.find(isOwner);
    if (of === undefined) return null;
    const namespace = of.namespaced ? (pod.metadata.namespace ?? '') : '';
    const scale = await client.find({ ...of, namespace, name, subresource: 'scale' });
    return scale?.metadata.uid === uid ? scale : null;
  };
  return async (pods) => {
    const replicas = new Map<string, number>();
    for (const pod of pods) {
      const uid = controllerOf(pod)?.uid;
      // Skip a pod without a controller: nobody would replace it, so it adds no replicas.
      if (uid === undefined || replicas.has(uid)) continue;
      const owner: ObjectLike<Scale> | null = watchedOwner(pod) ?? (await askedScale(pod));
      if (owner === null) return `found no controllers for pod ${JSON.stringify(pod.metadata.name)}`;
      replicas.set(owner.metadata.uid ?? '', owner.spec?.replicas ?? 0);
    }
    return [...replicas.values()].reduce((sum, count) => sum + count, 0);
  };
}
