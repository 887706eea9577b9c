/** Has the slots checked, fetches their damaged blocks, and reports what remains. */
import { isDeepStrictEqual } from 'node:util';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { type Problem, problemOf, thisNode } from '../../base/problems/problem.ts';
import type {
  CheckedSlot,
  FilledBlock,
  RepairRequest,
  SlotAnswer,
} from '../../machine/updates/repair/serve-slots.ts';

/** Returns those of the slot's damaged blocks that it has. */
export type BlockSource = (slot: CheckedSlot) => Promise<readonly FilledBlock[]>;

export interface SlotKeeperOptions {
  readonly ask: (request: RepairRequest) => Promise<SlotAnswer>;
  /** The cheapest source comes first. */
  readonly sources: () => readonly BlockSource[];
  /** Whether programs may have failed in this start, because their files could not be read. */
  readonly hasStartedDamaged: boolean;
  readonly log: Log;
}

/** Each step replaces up to 1 MiB. A disk with more damage gets the rest in later rounds. */
const maxSteps = 32;

export class SlotKeeper {
  readonly #options: SlotKeeperOptions;
  /** By the name of the slot. */
  readonly #problems = new Map<string, Problem>();

  constructor(options: SlotKeeperOptions) {
    this.#options = options;
  }

  get problems(): readonly Problem[] {
    return [...this.#problems.values()];
  }

  /** Returns whether nothing is left to repair. Never rejects. */
  async round(scope: 'all' | 'left'): Promise<boolean> {
    const { ask, log } = this.#options;
    try {
      const { slots = [] } = await ask({ action: 'check', scope });
      for (const name of this.#problems.keys())
        if (!slots.some(({ slot }) => slot === name)) this.#problems.delete(name);
      for (const slot of slots) await this.#keep(slot);
      return this.problems.every(({ code }) => code === 'SlotRepaired');
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'the slots of the system could not be checked');
      return false;
    }
  }

  async #keep(found: CheckedSlot): Promise<void> {
    const { ask, hasStartedDamaged, log } = this.#options;
    const { slot, version, use, rootHash } = found;
    const report = (code: 'SlotDamaged' | 'SlotRepaired', state: string, advice: string) => {
      const title = `Slot ${slot} of this machine, with version ${version}, ${state}.`;
      const severity = code === 'SlotDamaged' && use === 'running' ? 'critical' : 'warning';
      this.#problems.set(
        slot,
        problemOf(code, thisNode, { key: `${code}/${slot}`, title, advice, severity }),
      );
    };
    this.#problems.delete(slot);
    if (found.damaged.length === 0 && use !== 'left') return;
    const meanwhile = use === 'left' ? 'The machine runs its other slot. ' : '';
    const remedy = `install ${use === 'left' ? 'it again with --retry, or ' : ''}a newer version`;
    report(
      'SlotDamaged',
      'is damaged',
      `${meanwhile}If no other machine and no update source can repair it, ${remedy}. Replace the disk if this happens again.`,
    );
    if (!(await this.#repair(found))) return;
    log.warn({ slot, version }, 'a damaged slot was repaired');
    const restart =
      use === 'running' && hasStartedDamaged ? 'If a program has not recovered, run trivet reboot. ' : '';
    report(
      'SlotRepaired',
      'was damaged, and is repaired',
      `${restart}Replace the disk if this happens again.`,
    );
    if (use !== 'left') return;
    await ask({ action: 'return', rootHash }).catch((error: unknown) =>
      report(
        'SlotDamaged',
        'was damaged, and is not used',
        `${messageOf(error)} ${meanwhile}Replace the disk.`,
      ),
    );
  }

  async #repair(found: CheckedSlot): Promise<boolean> {
    const { ask, sources, log } = this.#options;
    let slot = found;
    for (const source of sources())
      for (let step = 0; step < maxSteps && slot.damaged.length > 0; step += 1) {
        const blocks = await source(slot).catch((error: unknown) => {
          log.info({ error: messageOf(error) }, 'a source of blocks for the damaged slot has not answered');
          return [];
        });
        if (blocks.length === 0) break;
        const [next] =
          (await ask({ action: 'write', rootHash: slot.rootHash, blocks: [...blocks] })).slots ?? [];
        if (next === undefined || isDeepStrictEqual(next.damaged, slot.damaged)) break;
        slot = next;
      }
    return slot.damaged.length === 0;
  }
}
