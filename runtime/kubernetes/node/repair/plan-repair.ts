/** Chooses the next step for an engine that does not start, or fails its check. Pure. */
export interface EngineFailure {
  /**
   * `absent`: it does not answer. `faulty`: it answers with errors. `lost`: its database has lost entries.
   * `shortage`: the check lacked disk space or another resource.
   */
  readonly kind: 'absent' | 'faulty' | 'lost' | 'shortage';
  /** The number of containerd's starts since it began to fail. */
  readonly restarts: number;
  readonly failingMilliseconds: number;
  readonly hasRunningContainers: boolean;
  readonly isDiskFull: boolean;
  /** Whether the data was already discarded, and the engine has not worked since. */
  readonly isDiscarded: boolean;
}

/** `tolerate` means that no repair can help, so pods may try to use the engine as it is. */
export type RepairStep = 'wait' | 'restart' | 'discard' | 'tolerate';

/** Discarding ends running containers, so a passing cause gets this time to disappear. */
const patienceMilliseconds = 60_000;

export function planRepair(failure: EngineFailure): RepairStep {
  const { kind, restarts, failingMilliseconds, hasRunningContainers, isDiskFull, isDiscarded } = failure;
  if (kind === 'shortage') return 'tolerate';
  if (isDiscarded) return kind === 'absent' ? 'wait' : 'tolerate';
  if (kind === 'lost') return 'discard';
  // Somebody may be restarting an absent engine on purpose, so it gets more tries.
  if (restarts < (kind === 'absent' ? 5 : 1)) return kind === 'absent' ? 'wait' : 'restart';
  if (!hasRunningContainers) return 'discard';
  if (isDiskFull || failingMilliseconds < patienceMilliseconds) return 'wait';
  return restarts < 2 ? 'restart' : 'discard';
}
