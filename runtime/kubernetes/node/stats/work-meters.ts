/** Counts and times the work of the node agent, under the names of the kubelet's metrics. */
import type { AskHelper } from '../../../base/helper.ts';
import { type Cell, openCounter, openHistogram } from '../../apiserver/metrics/metric-types.ts';
import type { CriClient } from '../engine/cri-client.ts';

/** Fewer buckets than a kubelet has, because each is a series that a small machine must store. */
export const shortSeconds = [0.005, 0.025, 0.1, 0.5, 2.5, 10, 60];
const longSeconds = [0.5, 1, 2, 5, 10, 25, 35, 60, 180, 600];
const evictionSignals = {
  memory: 'memory.available',
  pids: 'pid.available',
  'ephemeral-storage': 'nodefs.available',
  limit: 'ephemeralpodfs.limit',
};
export type EvictionCause = keyof typeof evictionSignals;

/** @param now monotonic milliseconds */
export function openWorkMeters(now: () => number) {
  const families = openFamilies();
  const timed = <Result>(cell: Cell, work: Promise<Result>, errors?: Cell): Promise<Result> => {
    const began = now();
    work.catch(() => errors?.add()).then(() => cell.observe((now() - began) / 1000));
    return work;
  };
  const measureCall = (name: string, call: (...words: never[]) => Promise<unknown>) => {
    const type = name.replace('Sandbox', 'sandbox').replace(/[A-Z]/g, '_$&').toLowerCase();
    return (...words: never[]) => {
      families.calls.of(type).add();
      return timed(families.callSeconds.of(type), call(...words), families.callErrors.of(type));
    };
  };
  // A counter must exist before its first event, or queries see no increase.
  for (const signal of Object.values(evictionSignals)) families.evictions.of(signal);
  let listedMilliseconds: number | null = null;
  return {
    metrics: Object.values(families),
    engine: ({ containerNews, close, ...calls }: CriClient): CriClient => {
      const measured = Object.entries(calls).map(([name, call]) => [name, measureCall(name, call)]);
      return { ...Object.fromEntries(measured), containerNews, close };
    },
    helper:
      (ask: AskHelper): AskHelper =>
      (request) => {
        if (request.operation === 'makeCgroup') return timed(families.cgroups.of('create'), ask(request));
        if (request.operation === 'removeCgroup') return timed(families.cgroups.of('destroy'), ask(request));
        return ask(request);
      },
    relist: <Result>(work: Promise<Result>) => {
      if (listedMilliseconds !== null) families.intervals.of().observe((now() - listedMilliseconds) / 1000);
      listedMilliseconds = now();
      return timed(families.relists.of(), work);
    },
    sync: (work: Promise<void>) => timed(families.syncs.of('sync'), work),
    mount: <Result>(plugin: string, work: Promise<Result>) =>
      timed(
        families.mounts.of('volume_mount', plugin),
        work,
        families.mountErrors.of('volume_mount', plugin),
      ),
    podStarted: families.starts.of().observe,
    evicted: (cause: EvictionCause) => families.evictions.of(evictionSignals[cause]).add(),
  };
}

function openFamilies() {
  const count = (name: string, help: string, labels: readonly string[]) =>
    openCounter({ name, help, labels });
  const time = (name: string, help: string, labels: readonly string[] = [], bounds = shortSeconds) =>
    openHistogram({ name: `${name}_seconds`, help, labels }, bounds);
  const byType = ['operation_type'];
  const byPlugin = ['operation_name', 'volume_plugin'];
  return {
    calls: count('kubelet_runtime_operations_total', 'Calls to the container engine.', byType),
    callErrors: count('kubelet_runtime_operations_errors_total', 'Failed calls to the engine.', byType),
    callSeconds: time('kubelet_runtime_operations_duration', 'Duration of calls to the engine.', byType),
    cgroups: time('kubelet_cgroup_manager_duration', 'Duration of changes to cgroups.', byType),
    relists: time('kubelet_pleg_relist_duration', 'Time to list all containers.'),
    intervals: time('kubelet_pleg_relist_interval', 'Time between lists of containers.', [], longSeconds),
    syncs: time('kubelet_pod_worker_duration', 'Time to carry out the plans of one pod.', byType),
    starts: time('kubelet_pod_start_duration', 'Time until a new pod runs.', [], longSeconds),
    mounts: time('storage_operation_duration', 'Time to set up a volume.', byPlugin),
    mountErrors: count('storage_operation_errors_total', 'Failures to set up a volume.', byPlugin),
    evictions: count('kubelet_evictions', 'Pods that this node has evicted.', ['eviction_signal']),
  };
}
