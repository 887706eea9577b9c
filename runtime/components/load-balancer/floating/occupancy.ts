/** Tells from the helper's reports whether a device outside of the cluster uses an address. Pure. */
import type { Report } from './decide.ts';
import type { Timing } from './timing.ts';

export class Occupancy {
  readonly #lateTicks: number;
  /** The MACs that have come with a claim. */
  readonly #members = new Set<string>();
  #stranger: { readonly mac: string; readonly firstTick: number; lastTick: number } | null = null;
  #ticks = 0;

  constructor({ lateTicks }: Timing) {
    this.#lateTicks = lateTicks;
  }

  hear({ mac, holder }: Report): void {
    this.#ticks += 1;
    if (mac !== undefined && holder !== undefined) this.#members.add(mac);
    if (mac !== undefined && !this.#members.has(mac)) {
      this.#stranger ??= { mac, firstTick: this.#ticks, lastTick: 0 };
      this.#stranger.lastTick = this.#ticks;
    }
    if (this.#stranger === null) return;
    const isGone = this.#ticks - this.#stranger.lastTick > 4 * this.#lateTicks;
    if (isGone || this.#members.has(this.#stranger.mac)) this.#stranger = null;
  }

  /** Meaningful only if each tick has sent a probe. */
  get isFree(): boolean {
    return this.#stranger === null && this.#ticks > 3;
  }

  /** The kernel of a member answers like a stranger, so this waits for an announcement. */
  problem(address: string): string | null {
    if (this.#stranger === null || this.#ticks - this.#stranger.firstTick < this.#lateTicks) return null;
    const mac = this.#stranger.mac.replace(/..(?!$)/g, '$&:');
    return `Another device (${mac}) answers at ${address}: choose a free address, outside of the DHCP server’s range.`;
  }
}
