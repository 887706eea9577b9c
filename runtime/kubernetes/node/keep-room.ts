/** Keeps room on the node: removes unused images, rotates logs, and evicts pods in a shortage. */
import { ImageCollector } from './images/collect-images.ts';
import { dropKept } from './logs/kept-logs.ts';
import { rotateLogs } from './logs/rotate-logs.ts';
import type { PodParts } from './pod-parts.ts';
import { removeFinishedContainers } from './pressure/finished-containers.ts';
import { guardNode } from './pressure/guard-node.ts';
import { readNodeState } from './pressure/node-state.ts';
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
