/** Watches the objects in which `application-problems.ts` looks for problems. */
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { Workloads } from './application-problems.ts';

/** The returned function gives null until all are listed. */
export function followWorkloads({ informers }: ControllerContext): () => Workloads | null {
  const all = {
    deployments: informers.of(resources.deployments),
    statefulSets: informers.of(resources.statefulSets),
    daemonSets: informers.of(resources.daemonSets),
    cronJobs: informers.of(resources.cronJobs),
    jobs: informers.of(resources.jobs),
    pods: informers.of(resources.pods),
  };
  return () =>
    Object.values(all).every((informer) => informer.hasSynced())
      ? {
          deployments: all.deployments.lister.all(),
          statefulSets: all.statefulSets.lister.all(),
          daemonSets: all.daemonSets.lister.all(),
          cronJobs: all.cronJobs.lister.all(),
          jobs: all.jobs.lister.all(),
          pods: all.pods.lister.all(),
        }
      : null;
}
