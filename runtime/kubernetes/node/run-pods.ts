/**
 * Runs the pods that are assigned to this node. When a pod changes, in the API or in the container engine, a
 * worker observes its state, plans the next steps and carries them out. The worker repeats this until nothing
 * is left to do. (pkg/kubelet: syncLoop)
 */

import { chmodSync, mkdirSync, statSync } from 'node:fs';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { devicesOfPod } from '../api/named-devices.ts';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../client/machinery/informer.ts';
import type { Informers } from '../client/machinery/informers.ts';
import { openWorkQueue } from '../client/machinery/work-queue.ts';
import { resources } from '../client/object-ref.ts';
import { watchUnkeptData } from './docker/unkept-data.ts';
import { CriError } from './engine/cri-error.ts';
import { keepRoom } from './keep-room.ts';
import type { RunPodsOptions } from './pod-parts.ts';
import { openPodParts, type PodParts } from './pod-parts.ts';
import { FirstRounds } from './pods/first-rounds.ts';
import { PlannedStop } from './pods/planned-stop.ts';
import { followEngine } from './pods/pod-engine.ts';
import { expireTokens } from './pods/read-sources.ts';
import { podsWithFiles } from './pods/remove-leftovers.ts';
import { stopPods } from './pods/stop-pods.ts';
import type { StatsSources } from './stats/pod-records.ts';
import { isOutage, maxRetryMilliseconds } from './status/status-writer.ts';
import { StuckPods } from './status/stuck-pods.ts';
import { pacer, syncPod } from './sync-pod.ts';

/**
 * The number of pods that the node processes concurrently. It is higher than a node's maximum number of pods,
 * so no pod waits while the image of another pod is pulled.
 */
const workers = 200;

export type RunningPods = ReturnType<typeof runPods>;

/** The pods that are assigned to this node. */
export function podsOfNode(informers: Informers, nodeName: string): Informer<Pod> {
  return informers.of(resources.pods, { fieldSelector: `spec.nodeName=${nodeName}` });
}

export function runPods(options: RunPodsOptions) {
  const { directories, clock, log, csi } = options;
  makeLogDirectory(directories.logs, log);
  const onChange = (uid: string): void => {
    parts.podEngine.listings.forget(uid);
    queue.add(uid);
  };
  const parts = openPodParts(options, onChange);
  const { meters, podEngine } = parts;
  const stuck = new StuckPods(parts.tell, clock.now);
  const planned = new PlannedStop({ ...parts, pods: parts.allPods, onResume: onChange });
  const { queue, firstPods } = openPodQueue(options, parts, stuck, planned);
  void expireTokens({ ...parts, keyIds: options.tokenKeyIds });
  const all = () => meters.relist(podEngine.all());
  void followEngine({ ...parts, podEngine: { ...podEngine, all } });
  const { use, diskWarnings } = keepRoom(parts);
  const unkeptData = watchUnkeptData(parts);
  const volumesOf = (pod: Pod) => parts.volumes.of(pod);
  const stats: StatsSources = { ...parts, workMetrics: meters.metrics, volumesOf };
  return {
    /** Returns full sentences for `trivet status`. */
    problems: (): readonly Problem[] => [
      ...diskWarnings().map((text) => problemOf('DiskFull', thisNode, text)),
      ...listedProblems('PodStuck', thisNode, stuck.warnings()),
      ...(csi?.problems() ?? []),
      ...unkeptData(),
      ...parts.held.warnings().map((text) => problemOf('PodsAwaitQuorum', thisNode, text)),
    ],
    firstPods,
    use,
    planned,
    stats,
    /** Ends all containers before the machine shuts down. Abort the signal of `runPods` first. */
    stopAll: (limitMilliseconds: number) => stopPods({ ...parts, pods: parts.allPods(), limitMilliseconds }),
  };
}

/** The queue gets each pod that changes in the API, and each pod that has left files on the node. */
function openPodQueue(options: RunPodsOptions, parts: PodParts, stuck: StuckPods, planned: PlannedStop) {
  const { pods, services, directories, clock, log, signal } = options;
  const { findPod, meters, ends, images } = parts;
  const ready = Promise.all([pods.synced, services.synced]);
  const pace = pacer();
  const earlier = podsWithFiles(directories);
  const first = new FirstRounds(earlier);
  const work = (uid: string): Promise<void> =>
    ready.then(() => syncPod({ parts, queue, pace, planned }, uid)).finally(() => first.ended(uid));
  const queue = openWorkQueue({
    clock,
    workers,
    maxRetryMilliseconds,
    signal,
    work: (uid) => meters.sync(work(uid)).then(() => stuck.forget(uid)),
    onFailure: (uid, error, retryInMs) => {
      parts.podEngine.listings.forget(uid);
      const isUsual = isOutage(error) || (error instanceof CriError && error.code === 'unavailable');
      const fields = { uid, retryInMs: Math.round(retryInMs), error: messageOf(error) };
      if (isUsual) log.debug(fields, 'a pod waits for the API or the container engine');
      else log.warn(fields, 'the node could not complete its work for a pod, and tries again');
      const pod = findPod(uid);
      if (pod !== null && !isUsual) stuck.add(pod, messageOf(error));
    },
  });
  pods.listen(({ old, next }) => {
    const uid = (next ?? old)?.metadata.uid;
    if (uid === undefined) return;
    if (next === null) ends.hurry(uid);
    if (next?.metadata.deletionTimestamp !== undefined || next === null) images.cancel(uid);
    queue.add(uid);
  });
  options.namedDevices?.listen(() => {
    for (const { metadata, spec } of pods.lister.all()) {
      if (devicesOfPod(spec).length === 0) continue;
      // A container that waits for its device need not wait for the end of its back-off.
      parts.problems.forget(metadata.uid ?? '');
      queue.add(metadata.uid ?? '');
    }
  });
  for (const uid of [...earlier, ...(options.csi?.pods() ?? [])]) queue.add(uid);
  return { queue, firstPods: first.done };
}

/**
 * Creates the directory for the logs of all pods. The node measures its disk before any pod has run. Never
 * throws, because pods must end on a full disk too.
 */
function makeLogDirectory(directory: string, log: Log): void {
  try {
    mkdirSync(directory, { recursive: true });
    // The agent's umask leaves this mode. As with a kubelet, collectors in the agent's group may read logs.
    const { mode, gid } = statSync(directory);
    if ((mode & 0o7777) === 0o700 && gid === process.getgid?.()) chmodSync(directory, 0o750);
  } catch (error) {
    log.warn({ directory, error: messageOf(error) }, 'the directory for logs could not be created');
  }
}
