/**
 * The controller for the pods of jobs. `plan-job.ts` decides which pods to create and delete. A second
 * controller removes the finalizer from the pods of deleted jobs, because no job will ever count these pods.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { claimableBy } from '../../client/machinery/lookups.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { controllerOf, hasOrphans, ownersFor } from '../../client/machinery/ownership.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { perform, type Write } from '../../client/writes.ts';
import { podMaker } from '../workloads/make-pods.ts';
import { askAgainMilliseconds, writerGateOf } from '../writers/writer-gate.ts';
import { isTracked } from './job-pod.ts';
import { type JobAction, nextCheckInMilliseconds, type ObservedJob, planJob, releaseOf } from './plan-job.ts';

export function runJobs(context: ControllerContext): void {
  const { clock, informers, log, signal } = context;
  const client = context.clientOf('job-controller');
  const jobs = informers.of(resources.jobs);
  const pods = informers.of(resources.pods);
  const writes = openOwnWrites({ client, informers, clock });
  const record = eventRecorder({ client, component: 'job-controller', clock, log });
  const askAgain = (key: string): void => queue.addAfter(key, askAgainMilliseconds);
  const maker = podMaker({ writes, record, signal, gate: writerGateOf(context), askAgain });
  const ownerOf = (pod: ApiObject): ApiObject | null => {
    const owner = controllerOf(pod);
    if (owner?.kind !== 'Job') return null;
    const job = jobs.lister.get(pod.metadata.namespace ?? '', owner.name ?? '');
    return job?.metadata.uid === owner.uid ? job : null;
  };
  const keysOfPod = (pod: ApiObject): readonly string[] => {
    if (controllerOf(pod) === null)
      return ownersFor(pod, jobs.lister.inNamespace(pod.metadata.namespace ?? '')).map(keyOf);
    const job = ownerOf(pod);
    return job === null ? [] : [keyOf(job)];
  };
  const queue = runController<ObservedJob, JobAction>(
    {
      name: 'jobs',
      workers: 5,
      sources: [
        { informer: jobs, keysOf: (job) => [keyOf(job)] },
        { informer: pods, keysOf: keysOfPod },
      ],
      isCurrent: writes.areShown,
      observe: async (key) => {
        const known = jobs.lister.byKey(key);
        const nowMilliseconds = clock.wallNow();
        if (known === null) return { job: null, pods: [], nowMilliseconds };
        const candidates = claimableBy(pods.lister, known);
        // Before pods are adopted, ask the server whether the job still exists. If it was deleted, the pods
        // may have been orphaned on purpose.
        const job = hasOrphans(known, candidates)
          ? await client.get(refIn(resources.jobs, known.metadata))
          : known;
        return { job, pods: candidates, nowMilliseconds };
      },
      plan: planJob,
      act: async (action) => {
        if (action.kind === 'event') record(action.owner, action.event);
        else await maker.act(action);
      },
      againAfter: nextCheckInMilliseconds,
    },
    context,
  );
  const left = runController<ApiObject | null, Write>(
    {
      name: 'pods of deleted jobs',
      sources: [{ informer: pods, keysOf: (pod) => (isTracked(pod) ? [keyOf(pod)] : []) }],
      reads: [jobs],
      observe: (key) => pods.lister.byKey(key),
      plan: (pod) => (pod !== null && isTracked(pod) && ownerOf(pod) === null ? [releaseOf(pod)] : []),
      act: (write) => perform(client, write),
    },
    context,
  );
  jobs.listen(({ old, next }) => {
    if (old === null || next !== null) return;
    maker.forgetFailure(keyOf(old));
    for (const pod of pods.lister.inNamespace(old.metadata.namespace ?? ''))
      if (isTracked(pod)) left.add(keyOf(pod));
  });
}
