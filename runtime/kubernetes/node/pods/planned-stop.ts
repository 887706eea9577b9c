/**
 * Ends the containers before a planned restart, while the agent, Services and volumes still work. Each pod
 * gets its grace period. `stop-pods.ts` ends what is left when systemd stops the agent.
 */
import { pause } from '../../../base/clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import type { ContainerEnds } from '../hooks/end-containers.ts';
import { beginEnds, isCritical, isDriver, type StopPodsOptions } from './stop-pods.ts';

export interface PlannedStopOptions
  extends Pick<StopPodsOptions, 'engine' | 'directories' | 'log'>,
    Pick<NodeContext, 'clock' | 'signal'> {
  readonly pods: () => readonly Pod[];
  /** The node's own, so that a container that is already ending gets no second signal. */
  readonly ends: Pick<ContainerEnds, 'end' | 'forget'>;
  /** Called for each pod when containers may start again. */
  readonly onResume: (uid: string) => void;
}

/** A longer grace period is cut to this time. */
const maxGraceMilliseconds = 300_000;
/** Critical pods get this time even if the others have used up the limit. */
const minCriticalMilliseconds = 30_000;
/** The engine gets this time to report the end of a killed container. */
const killMilliseconds = 5_000;
const pollMilliseconds = 500;

export class PlannedStop {
  readonly #options: PlannedStopOptions;
  #stopping: Promise<void> | null = null;
  #hold: AbortController | null = null;

  constructor(options: PlannedStopOptions) {
    this.#options = options;
  }

  /** Whether no container may start. */
  get isHolding(): boolean {
    return this.#hold !== null;
  }

  /** Resolves when the pods have ended. They start again if the machine still runs after the given time. */
  async stop(holdMilliseconds: number): Promise<void> {
    this.#hold?.abort();
    const hold = new AbortController();
    this.#hold = hold;
    this.#stopping ??= this.#endAll().finally(() => {
      this.#stopping = null;
    });
    await this.#stopping.finally(() => void this.#resumeAfter(holdMilliseconds, hold.signal));
  }

  async #endAll(): Promise<void> {
    const { pods, clock, log } = this.#options;
    const endMilliseconds = clock.now() + maxGraceMilliseconds;
    log.info({ pods: pods().length }, 'the machine is about to stop: its pods get their grace periods');
    await this.#end((pod) => !isCritical(pod), maxGraceMilliseconds);
    // A CSI driver must still unmount volumes, and may need other critical pods for that.
    const hasDriver = pods().some(isDriver);
    const hasClaim = ({ spec }: Pod) => (spec?.volumes ?? []).some((one) => one.persistentVolumeClaim);
    await this.#end(
      (pod) => isCritical(pod) && !isDriver(pod) && (!hasDriver || hasClaim(pod)),
      Math.max(minCriticalMilliseconds, endMilliseconds - clock.now()),
    );
  }

  /** Looks again and again, because a container may have been starting when the hold began. */
  async #end(isChosen: (pod: Pod) => boolean, limitMilliseconds: number): Promise<void> {
    const { pods, ends, clock, signal } = this.#options;
    const endMilliseconds = clock.now() + limitMilliseconds + killMilliseconds;
    while (!signal.aborted && clock.now() < endMilliseconds) {
      if ((await beginEnds(this.#options, ends, pods().filter(isChosen), limitMilliseconds)) === 0) return;
      await pause(clock, pollMilliseconds, signal);
    }
  }

  async #resumeAfter(milliseconds: number, replaced: AbortSignal): Promise<void> {
    const { pods, ends, onResume, clock, log } = this.#options;
    const signal = AbortSignal.any([replaced, this.#options.signal]);
    await pause(clock, milliseconds, signal);
    if (signal.aborted) return;
    log.info('the machine has not stopped, so its pods start again');
    this.#hold = null;
    for (const { metadata: { uid = '', deletionTimestamp } = {} } of pods()) {
      // The grace period of a later deletion must begin anew.
      if (deletionTimestamp === undefined) ends.forget(uid);
      onResume(uid);
    }
  }
}
