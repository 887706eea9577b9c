/** Keeps room on the node: removes unused images, rotates logs, and evicts pods in a shortage. */
import { ImageCollector } from './images/collect-images.ts';
import { dropKept } from './logs/kept-logs.ts';
import { rotateLogs } from './logs/rotate-logs.ts';
import type { PodParts } from './pod-parts.ts';
import { removeFinishedContainers } from './pressure/finished-containers.ts';
import { guardNode } from './pressure/guard-node.ts';
import { readNodeState } from './pressure/node-state.ts';
import type { UseReports } from './pressure/resource-use.ts';
import type { RunPodsOptions } from './run-pods-options.ts';
import { relieveDisks } from './volumes/empty-trash.ts';

export interface KeptRoom {
  readonly use: UseReports;
  readonly diskWarnings: () => readonly string[];
}

export function keepRoom(options: RunPodsOptions, parts: PodParts): KeptRoom {
  const { directories, clock, log, signal, readState = () => readNodeState(directories) } = options;
  const { duties, ask, allPods, activePods, podEnds, meters } = parts;
  const { engine } = duties;
  const isWanted = (name: string): boolean => options.pulls?.site?.()?.isWanted(name) ?? false;
  const collector = new ImageCollector({ ...duties, readState, isWanted });
  void collector.run();
  let diskWarnings: readonly string[] = [];
  const use = guardNode(parts.actor.ceilings, {
    ...duties,
    pods: activePods,
    volumeReader: options.volumeReader ?? options.api,
    directories,
    ask,
    readState,
    podEnds,
    onEviction: meters.evicted,
    tidyDisk: () =>
      Promise.resolve(directories.logs)
        .then(dropKept)
        .finally(() => removeFinishedContainers(engine, allPods()))
        .finally(() => collector.collect())
        .finally(() => relieveDisks({ podsDirectory: directories.pods, ask, log })),
    onWarnings: (warnings) => {
      diskWarnings = warnings;
    },
  });
  void rotateLogs({ engine, directory: directories.logs, limits: options.logLimits, clock, log, signal });
  return { use, diskWarnings: () => diskWarnings };
}
