/** Ends workloads of a list, so that their programs meet no data of another release. */

import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { isStopped } from '../../../kubernetes/api/service-commands.ts';
import { type ResourceName, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { hasEnded, idOf, ownerOf } from '../../problems/application-problems.ts';
import { setIdOf } from '../apply/inventory.ts';
import type { KeeperOptions } from '../apply/manifests-keeper.ts';
import { spareData } from '../apply/spare-data.ts';
import { parseKey } from '../objects/object-key.ts';
import { isPartOf } from '../plan/plan-manifests.ts';
import type { TrialSite } from '../trial/trial-site.ts';

type Options = KeeperOptions & { readonly site: TrialSite };

export const workloadKinds: Readonly<Record<string, ResourceName>> = {
  Deployment: resources.deployments,
  StatefulSet: resources.statefulSets,
  DaemonSet: resources.daemonSets,
  ReplicaSet: resources.replicaSets,
  CronJob: resources.cronJobs,
  Job: resources.jobs,
  Pod: resources.pods,
};

/**
 * Deletes the workloads, because a rolling update would keep pods of the failed release. A stopped workload
 * only loses its pods: it gets no new ones, and must keep its label. Returns whether the pods have ended,
 * except on offline nodes.
 */
export async function endWorkloads(
  { client, inventory, site }: Options,
  subjects: readonly string[],
): Promise<boolean> {
  const ending = new Set(subjects);
  const stopped = new Set<string>();
  let wereGone = true;
  for (const subject of subjects) {
    const { kind, namespace, name } = parseKey(subject);
    const ref = { ...workloadKinds[kind]!, namespace, name };
    const live = await client.find(ref);
    if (live !== null && !isPartOf(live, setIdOf(inventory))) ending.delete(subject);
    else if (live !== null && isStopped(live)) stopped.add(subject);
    else if (live !== null && !isDeleted(live)) {
      const { uid = '' } = live.metadata;
      await spareData(client, new Set([uid]), true);
      await perform(client, { kind: 'remove', ref, options: { uid, propagation: 'Background' } });
      wereGone = false;
    }
  }
  const namespaces = new Set([...ending].map((subject) => parseKey(subject).namespace));
  const pods = await Promise.all(
    [...namespaces].map((namespace) => client.list({ ...resources.pods, namespace })),
  );
  const all = pods.flatMap(({ items }) => items);
  for (const pod of all.filter((one) => stopped.has(idOf(ownerOf(one))) && !isDeleted(one)))
    await perform(client, removalOf(resources.pods, pod));
  const runs = all.some((pod) => {
    const owner = idOf(ownerOf(pod));
    const isEnding = ending.has(owner) || ending.has(owner.replace(/^Job (.+)-\d+$/, 'CronJob $1'));
    return isEnding && !hasEnded(pod) && site.isOnline(pod.spec?.nodeName ?? '');
  });
  return wereGone && !runs;
}
