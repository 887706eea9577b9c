/** Keeps room on the node: removes unused images, rotates logs, and evicts pods in a shortage. */

import { diskDirectory, imagesDiskOf } from '../../base/files/disk-records.ts';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from './engine/cri-client.ts';
import { cri } from './engine/cri-messages.ts';
import { ImageCollector } from './images/collect-images.ts';
import { dropKept } from './logs/kept-logs.ts';
import { rotateLogs } from './logs/rotate-logs.ts';
import { isFinal } from './plan/phase.ts';
import type { PodParts } from './pod-parts.ts';
import { podUidLabel } from './pods/labels.ts';
import type { PodDirectories } from './pods/paths.ts';
import { type MachineState, readMachineState } from './pressure/machine-state.ts';
import type { MemoryCeilings } from './pressure/memory-ceilings.ts';
import { type RelieveNodeOptions, relieveNode } from './pressure/relieve-node.ts';
import { type UseReports, useReports } from './pressure/resource-use.ts';
import { diskShortage } from './pressure/shortage.ts';
import { relieveDisks } from './volumes/empty-trash.ts';

export function keepRoom(parts: PodParts) {
  const { engine, directories, ask, log, readState = () => readNodeState(directories) } = parts;
  const isWanted = (name: string): boolean => parts.pulls?.site?.()?.isWanted(name) ?? false;
  const collector = new ImageCollector({ ...parts, readState, isWanted });
  void collector.run();
  let diskWarnings: readonly string[] = [];
  const use = guardNode(parts.ceilings, {
    ...parts,
    volumeReader: parts.volumeReader ?? parts.api,
    readState,
    onEviction: parts.meters.evicted,
    tidyDisk: () =>
      Promise.resolve(directories.logs)
        .then(dropKept)
        .finally(() => removeFinishedContainers(engine, parts.allPods()))
        .finally(() => collector.collect())
        .finally(() => relieveDisks({ podsDirectory: directories.pods, ask, log })),
    onWarnings: (warnings) => {
      diskWarnings = warnings;
    },
  });
  void rotateLogs({ ...parts, directory: directories.logs, limits: parts.logLimits });
  return { use, diskWarnings: () => diskWarnings };
}

/** @param ceilings null on a machine without cgroups v2 */
function guardNode(ceilings: MemoryCeilings | null, options: RelieveNodeOptions): UseReports {
  let round = new AbortController();
  const hurry = (): void => round.abort();
  options.signal.addEventListener('abort', hurry, { once: true });
  void ceilings?.run(hurry);
  void relieveNode(options, () => {
    round = new AbortController();
    return round.signal;
  });
  return useReports(options);
}

/**
 * Chooses the disk that eviction and the collection of images look at. Describes the further disk for images,
 * if there is one, unless the data partition is full.
 */
function readNodeState({ pods, logs }: PodDirectories): MachineState {
  const state = readMachineState(logs);
  const disk = diskShortage(state) === null ? imagesDiskOf(pods) : null;
  return disk === null ? state : readMachineState(diskDirectory(pods, disk));
}

/**
 * Removes the containers of finished pods, with the files that they have written. Their logs stay.
 * @param pods the node's pods as the API has them, so that no unreported result is lost
 */
async function removeFinishedContainers(engine: CriClient, pods: readonly Pod[]): Promise<void> {
  const finished = new Set(
    pods.filter(({ status }) => isFinal(status?.phase)).map(({ metadata }) => metadata?.uid),
  );
  if (finished.size === 0) return;
  const { containers } = await engine.listContainers({
    filter: { state: { state: cri.containerState.exited } },
  });
  // Remove earlier runs first. Otherwise, the pod's status would show one of them as the result.
  const ordered = containers.toSorted((a, b) => (a.metadata?.attempt ?? 0) - (b.metadata?.attempt ?? 0));
  for (const { id, labels } of ordered)
    if (finished.has(labels[podUidLabel])) await engine.removeContainer({ containerId: id });
}
