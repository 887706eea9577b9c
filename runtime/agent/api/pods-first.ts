/**
 * Gives a machine's first pods the processor. The controllers and the components that no pod needs take
 * more time to start than those pods do, and would delay each of their steps.
 */
import type { Clock } from '../../base/clock.ts';
import { within } from '../../base/within.ts';
import type { RunningNode } from '../../kubernetes/node/start-node.ts';

export interface PodsFirstOptions {
  /** Resolves with null if this machine runs no containers. */
  readonly node: Promise<Pick<RunningNode, 'isResuming' | 'firstPods'> | null>;
  /** Whether the machine was not a member when the agent started. */
  readonly isNew: boolean;
  /** Whether the cluster has no other member. */
  readonly isAlone: Promise<boolean>;
  /** The verdict on a version must see all components run, so nothing waits in a trial. */
  readonly isOnTrial: boolean;
  /** How long this machine took to load the agent's code, as a measure of its speed. */
  readonly loadMilliseconds: number;
  readonly clock: Clock;
}

export interface PodsFirst {
  /** Resolves when this node may run controllers. Pods that were here before the boot need none. */
  readonly controllersMayStart: Promise<void>;
  /**
   * The same for the controllers of workloads. Other nodes send requests to a restarted pod until these have
   * marked it as not ready, so they wait only in a cluster of one.
   */
  readonly endpointsMayStart: Promise<void>;
  /** Resolves when the work that no pod needs may start. */
  readonly restMayStart: Promise<void>;
}

/** A pod may wait for an image, a volume or a quorum. The rest then starts after this many load times. */
const loadFactor = 15;
const limits = { minMilliseconds: 5_000, maxMilliseconds: 60_000 };

export function podsFirst({
  node,
  isNew,
  isAlone,
  isOnTrial,
  loadMilliseconds,
  clock,
}: PodsFirstOptions): PodsFirst {
  const now = Promise.resolve();
  if (isOnTrial) return { controllersMayStart: now, endpointsMayStart: now, restMayStart: now };
  const { minMilliseconds, maxMilliseconds } = limits;
  const limit = Math.min(Math.max(loadMilliseconds * loadFactor, minMilliseconds), maxMilliseconds);
  const started = node.then((running) => (running?.isResuming || isNew ? running?.firstPods : undefined));
  const restMayStart = within(limit, started, clock).then(() => {});
  const controllersMayStart = Promise.race([
    restMayStart,
    node.then((running) => (running?.isResuming ? restMayStart : undefined)),
  ]);
  const endpointsMayStart = Promise.race([
    controllersMayStart,
    isAlone.then((alone) => (alone ? controllersMayStart : now)),
  ]);
  return { controllersMayStart, endpointsMayStart, restMayStart };
}
