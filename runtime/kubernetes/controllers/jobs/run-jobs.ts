/**
 * The controller for the pods of jobs. `plan-job.ts` decides which pods to create and delete. A second
 * controller removes the finalizer from the pods of deleted jobs, because no job will ever count these pods.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { claimableBy } from '../../client/machinery/lookups.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { podMaker } from '../workloads/make-pods.ts';
import { openWorkloads } from '../workloads/open-workloads.ts';
import { isTracked } from './job-pod.ts';
import { nextCheckInMilliseconds, planJob, releaseOf } from './plan-job.ts';

export function runJobs(context: ControllerContext): void {
  const jobs = openWorkloads(context, { kind: 'Job', resource: resources.jobs, component: 'job-controller' });
  const pods = context.informers.of(resources.pods);
  const makePods = podMaker(context, jobs);
  const ownerOf = (pod: ApiObject): ApiObject | null => {
    const owner = controllerOf(pod);
    if (owner?.kind !== 'Job') return null;
    const job = jobs.informer.lister.get(pod.metadata.namespace ?? '', owner.name ?? '');
    return job?.metadata.uid === owner.uid ? job : null;
  };
  jobs.run({
    name: 'jobs',
    workers: 5,
    owned: [pods],
    observe: async (known) => {
      const nowMilliseconds = context.clock.wallNow();
      const candidates = claimableBy(pods.lister, known);
      return { job: await jobs.confirm(known, candidates), pods: candidates, nowMilliseconds };
    },
    plan: planJob,
    act: async (action) => {
      if (action.kind === 'event') jobs.record(action.owner, action.event);
      else await makePods(action);
    },
    againAfter: nextCheckInMilliseconds,
  });
  const left = runWriter(context, jobs.client, {
    name: 'pods of deleted jobs',
    sources: [{ informer: pods, keysOf: (pod) => (isTracked(pod) ? [keyOf(pod)] : []) }],
    reads: [jobs.informer],
    observe: (key) => pods.lister.byKey(key),
    plan: (pod) => (pod !== null && isTracked(pod) && ownerOf(pod) === null ? [releaseOf(pod)] : []),
  });
  jobs.informer.listen(({ old, next }) => {
    if (old === null || next !== null) return;
    for (const pod of pods.lister.inNamespace(old.metadata.namespace ?? ''))
      if (isTracked(pod)) left.add(keyOf(pod));
  });
}
