/** Updates the status of resource quotas. A resource is watched only if a quota limits it. */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { GroupResource } from '../../api/status.ts';
import { moreThan } from '../../apiserver/kinds/quota/amounts.ts';
import { countsFor, isOnlyCounted, resourcesOfQuota, usageOf } from '../../apiserver/kinds/quota/usage.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { discoverResources } from '../../client/discover.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import type { WorkQueue } from '../../client/machinery/work-queue.ts';
import { keyOf, resources, splitKey } from '../../client/object-ref.ts';
import { limitsOf, type ObservedQuota, planQuota } from './plan-quota.ts';

/** Wait this long after a change, because objects often change together. */
const gatherMilliseconds = 200;
/**
 * Count again at this interval: a pod stops counting against the quota when its deletion deadline passes, and
 * no event announces that moment.
 */
const everyMilliseconds = 60_000;
/** Ends the key of a count that may only raise the usage. */
const onlyRaising = ' raising';

export function runQuotas(context: ControllerContext): void {
  const { clock, informers } = context;
  const client = context.clientOf('resourcequota-controller');
  const quotas = informers.of(resources.resourceQuotas);
  const followed = new Map<string, Promise<Informer | null>>();
  const changed = (of: GroupResource, old: ApiObject | null, next: ApiObject | null): void => {
    const namespace = (next ?? old)?.metadata.namespace ?? '';
    for (const quota of quotas.lister.inNamespace(namespace)) {
      const usage = (object: ApiObject | null) =>
        object !== null && countsFor(quota, of, object) ? usageOf(of, object, clock.wallNow()) : {};
      const hasFreed = Object.keys(moreThan(usage(old), usage(next))).length > 0;
      queue.addAfter(keyOf(quota) + (hasFreed || next === null ? '' : onlyRaising), gatherMilliseconds);
    }
  };
  const follow = (of: GroupResource): Promise<Informer | null> => {
    const key = `${of.group}/${of.resource}`;
    const known = followed.get(key) ?? open(of);
    followed.set(key, known);
    // Forget a resource that does not exist, because it may be added later.
    known.then((informer) => informer ?? followed.delete(key)).catch(() => followed.delete(key));
    return known;
  };
  const open = async (of: GroupResource): Promise<Informer | null> => {
    const { resources: all } = await discoverResources(client);
    const found = all.find(
      (one) => one.group === of.group && one.resource === of.resource && one.isPreferred,
    );
    if (found === undefined || !found.namespaced || !found.verbs.includes('watch')) return null;
    const informer = informers.of(found, { metadataOnly: isOnlyCounted(of) });
    await informer.synced;
    informer.listen(({ old, next }) => changed(of, old, next));
    return informer;
  };
  const queue: WorkQueue = runWriter(context, client, {
    name: 'quotas',
    reads: [quotas],
    observe: async (queued): Promise<ObservedQuota> => {
      const key = queued.replace(onlyRaising, '');
      const quota = quotas.lister.byKey(key);
      const { namespace } = splitKey(key);
      const wanted = quota === null ? [] : resourcesOfQuota(Object.keys(limitsOf(quota)));
      const counted = await Promise.all(
        wanted.map(async (of) => ({
          of,
          objects: (await follow(of))?.lister.inNamespace(namespace) ?? [],
        })),
      );
      // Use the quota object that was read before counting. If admission has changed the usage meanwhile,
      // the write then fails with a conflict, and the count is repeated.
      return { quota, counted, mayLower: key === queued, nowMilliseconds: clock.wallNow() };
    },
    plan: planQuota,
    regularly: { keys: () => quotas.lister.all().map(keyOf), everyMilliseconds },
  });
  // Ignore updates that change only the status. The API server adds a request's usage to the status before it
  // stores the object, and a count in between would remove that usage.
  quotas.listen(({ old, next }) => {
    if (next !== null && !isDeepStrictEqual(old?.spec, next.spec)) queue.add(keyOf(next));
  });
}
