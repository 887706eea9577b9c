/**
 * Keeps the arbiter's permits apart from the detaching of a writer's disk. Linux 6.12 crashes if a frozen
 * device gets its permit when it has no disk. (drivers/block/drbd/drbd_state.c: w_after_conn_state_ch)
 */
import type { MonotonicClock } from '../../../base/clock.ts';
import { type Device, isDetached } from '../device.ts';

/** A permit that has not thawed the device after this time counts as lost. */
const deliveryMilliseconds = 10_000;
const pollMilliseconds = 100;

export class PermitGate {
  readonly #clock: MonotonicClock;
  readonly #readDevice: () => Device | null;
  #closers = 0;
  #passedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: MonotonicClock, readDevice: () => Device | null) {
    this.#clock = clock;
    this.#readDevice = readDevice;
  }

  isOpen(): boolean {
    return this.#closers === 0 && !isDetached(this.#readDevice()?.disk ?? 'Diskless');
  }

  /** Returns whether a permit may go to the kernel. If so, the caller must send it at once. */
  pass(): boolean {
    if (!this.isOpen()) return false;
    this.#passedAt = this.#clock.now();
    return true;
  }

  /** Calls `detach` when no permit is on its way, and lets none pass until it has ended. */
  async whileClosed(detach: () => Promise<void>): Promise<void> {
    this.#closers += 1;
    try {
      while (this.#clock.now() < this.#passedAt + deliveryMilliseconds && this.#readDevice()?.isFrozen)
        await new Promise<void>((resolve) => this.#clock.after(pollMilliseconds, resolve));
      await detach();
    } finally {
      this.#closers -= 1;
    }
  }
}
