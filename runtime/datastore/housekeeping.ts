/**
 * Automatic maintenance of a replica. Every replica removes the history that compaction has made unreadable.
 * The leader also ends expired leases, compacts old history, and enforces the space limit.
 */
import type { Cancel, StoreClock } from './clock.ts';
import type { Leases } from './leases.ts';
import { planSpace, type RevisionMark, type SpaceAction, type SpaceLimits } from './plan-space.ts';
import type { CommandBody } from './state-machine/commands.ts';
import type { StateMachine } from './state-machine/state-machine.ts';

export interface HousekeepingDependencies {
  readonly clock: StoreClock;
  readonly id: string;
  readonly leases: Leases;
  readonly limits: SpaceLimits;
  isLeader(): boolean;
  /** Whether the disk is nearly full. */
  isDiskLow(): boolean;
  machine(): StateMachine;
  /**
   * Removes some of the history that compaction has made unreadable. Returns false if there is nothing more
   * to remove now. Throws `StateError`.
   */
  sweep(maxChanges: number): boolean;
  execute(body: CommandBody): Promise<unknown>;
  log(message: string): void;
}

const checkMilliseconds = 1_000;
/** The leases are also checked soon after a change, and at an expiry. Each check reads all of them. */
const leasePauses = { min: 100, max: 250 };
const sweepPauseMilliseconds = 5;
const changesInASweep = 100;
const pagesReleasedAtOnce = 256;
/**
 * How many times a replica records the newest revision during one retention period of the history. These
 * records show which revisions are old enough to be compacted.
 */
const marksInHistory = 10;

export class Housekeeping {
  readonly #around: HousekeepingDependencies;
  readonly #stop: Cancel;
  #stopSweep: Cancel | null = null;
  #stopLeaseCheck: Cancel | null = null;
  #leaseVersion = '';
  #busy = false;
  #closed = false;
  /**
   * Samples of the store's revision, with their times. Followers take them too, or no history would be
   * compacted while the leader changes every few minutes.
   */
  #marks: readonly RevisionMark[] = [];
  #compactedMilliseconds = 0;

  constructor(around: HousekeepingDependencies) {
    this.#around = around;
    this.#stop = around.clock.every(checkMilliseconds, () => this.#check());
  }

  /** Call it whenever the role of this node or its state may have changed. */
  changed(): void {
    if (this.#stopLeaseCheck === null && this.#around.leases.version !== this.#leaseVersion)
      this.#checkLeasesAfter(leasePauses.min);
  }

  close(): void {
    this.#closed = true;
    this.#stop();
    this.#stopSweep?.();
    this.#stopLeaseCheck?.();
  }

  #checkLeasesAfter(milliseconds: number): void {
    if (this.#closed) return;
    this.#stopLeaseCheck ??= this.#around.clock.after(milliseconds, () => {
      this.#stopLeaseCheck = null;
      this.#checkLeases();
    });
  }

  #checkLeases(): void {
    const { leases } = this.#around;
    this.#leaseVersion = leases.version;
    const next = leases.check();
    if (next < checkMilliseconds)
      this.#checkLeasesAfter(Math.max(leasePauses.min, Math.min(next, leasePauses.max)));
  }

  #check(): void {
    this.#checkLeases();
    if (this.#stopSweep === null) this.#sweep();
    if (!this.#busy) void this.#lookAfterSpace();
  }

  #sweep(): void {
    this.#stopSweep = null;
    if (this.#closed) return;
    try {
      if (!this.#around.sweep(changesInASweep)) {
        // Free pages stay in the file for reuse, unless the disk is nearly full.
        if (this.#around.isDiskLow()) this.#around.machine().releasePages(pagesReleasedAtOnce);
        return;
      }
    } catch {
      // There is no space for the removal. The next check tries again.
      return;
    }
    this.#stopSweep = this.#around.clock.after(sweepPauseMilliseconds, () => this.#sweep());
  }

  async #lookAfterSpace(): Promise<void> {
    this.#busy = true;
    try {
      this.#markRevision();
      const action = this.#around.isLeader() ? this.#plan() : null;
      if (action !== null) await this.#act(action);
    } catch {
      // This node no longer leads, or there is no quorum. Every leader repeats this check once a second.
    }
    this.#busy = false;
  }

  /** Records the newest revision, unless it was recorded a short time ago. */
  #markRevision(): void {
    const { clock, limits, machine } = this.#around;
    const atMilliseconds = clock.now();
    const spanMilliseconds = limits.historySeconds * 1000;
    const last = this.#marks.at(-1);
    if (last === undefined) this.#compactedMilliseconds = atMilliseconds;
    else if (atMilliseconds - last.atMilliseconds < spanMilliseconds / marksInHistory) return;
    // Keep one mark that is older than the history period, because history may be compacted up to the
    // revision of that mark.
    const outdated = this.#marks.findLastIndex(
      (mark) => atMilliseconds - mark.atMilliseconds > spanMilliseconds,
    );
    const mark = { atMilliseconds, revision: machine().view.number('revision') };
    this.#marks = [...this.#marks.slice(Math.max(0, outdated)), mark];
  }

  #plan(): SpaceAction | null {
    const { clock, limits, machine, isDiskLow } = this.#around;
    const { view } = machine();
    return planSpace(
      {
        nowMilliseconds: clock.now(),
        revision: view.number('revision'),
        compactedRevision: view.number('compactedRevision'),
        sweptRevision: view.number('sweptRevision'),
        inUseBytes: view.size().inUse,
        isDiskLow: isDiskLow(),
        isAlarmed: view.alarms().some(({ alarm }) => alarm === 'noSpace'),
        marks: this.#marks,
        compactedMilliseconds: this.#compactedMilliseconds,
      },
      limits,
    );
  }

  async #act(action: SpaceAction): Promise<void> {
    const { id, execute, log } = this.#around;
    switch (action.kind) {
      case 'compact':
        await execute(action);
        this.#compactedMilliseconds = this.#around.clock.now();
        break;
      case 'raiseAlarm':
        log(
          'the datastore has reached its space limit, or the disk is nearly full: new data is refused until there is space again',
        );
        await execute({ kind: 'raiseAlarm', member: id, alarm: 'noSpace' });
        break;
      case 'disarm':
        log('the datastore has space again: writes are accepted');
        await execute({ kind: 'disarm', alarm: 'noSpace' });
        break;
    }
  }
}
