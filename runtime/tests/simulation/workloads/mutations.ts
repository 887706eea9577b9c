/**
 * Typical bugs of controllers and schedulers. The simulation of workloads must find each of them. See
 * `../mutations.ts`, which lists such bugs for the datastore.
 */
import type { Mutation, Patch } from '../mutations.ts';

function bug(name: string, patch: Patch): Mutation {
  return { fault: 0, name, patches: [patch], simulation: true, test: null };
}

export const mutations: readonly Mutation[] = [
  bug('the pods of a machine that is only cut off are deleted by force', {
    file: 'runtime/kubernetes/controllers/pods/plan-pod-end.ts',
    find: "if (isDeleted(pod) && (node === '' || unserved.has(node)))",
    replace: 'if (isDeleted(pod))',
  }),
  bug('the pods of a removed machine stay', {
    file: 'runtime/kubernetes/controllers/pods/plan-pod-end.ts',
    find: 'if (gone.has(node)) return',
    replace: "if (gone.has(node) && node === '') return",
  }),
  bug('a pod is evicted although its budget allows no more disruptions', {
    file: 'runtime/kubernetes/apiserver/kinds/policy/eviction.ts',
    find: 'if (disruptionsAllowed === 0) {',
    replace: 'if (disruptionsAllowed < 0) {',
  }),
  bug('a controller does not try again after an error', {
    file: 'runtime/kubernetes/client/machinery/work-queue.ts',
    find: '      delayed.add(key, milliseconds);\n',
    replace: '',
  }),
  bug('an informer misses the deletions while its watch was broken', {
    file: 'runtime/kubernetes/client/machinery/informer.ts',
    find: '{ resourceVersion: through }',
    replace: "{ resourceVersion: '' }",
  }),
  bug('the scheduler forgets a pod whose binding failed', {
    file: 'runtime/kubernetes/scheduler/run-scheduler.ts',
    find: "    queue.wake('podRemoved');\n    queue.retry(keyOf(pod), null);\n",
    replace: "    queue.wake('podRemoved');\n",
  }),
  bug('a job counts failed pods as succeeded', {
    file: 'runtime/kubernetes/controllers/jobs/choose-pods.ts',
    find: 'Math.max(0, completions - counts.succeeded)',
    replace: 'Math.max(0, completions - counts.succeeded - counts.failed)',
  }),
  bug('a rolling update keeps the old pods', {
    file: 'runtime/kubernetes/controllers/deployments/plan-sizes.ts',
    find: 'return new Map([[next.name, size], ...planShrinking(limits, { ...next, replicas: size }, old)]);',
    replace: 'return new Map([[next.name, size], ...planShrinking(limits, next, [])]);',
  }),
  bug('the garbage collector keeps objects whose owner is gone', {
    file: 'runtime/kubernetes/controllers/garbage/collect-garbage.ts',
    find: "const [oldest = ''] = absent.add(",
    replace: "return { state: 'there', isUnseen: false };\n    const [oldest = ''] = absent.add(",
  }),
  bug('a candidate takes the lease from a healthy leader', {
    file: 'runtime/datastore/exclusive-lease.ts',
    find: "      if (!isLost(holder)) return 'taken';\n",
    replace: '',
  }),
];
