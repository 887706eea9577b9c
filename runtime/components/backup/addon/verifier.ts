/** Surrounds each backup with the verification and the repair of its repository. */

import { messageOf } from '../../../base/message-of.ts';
import { backupsIn, listSnapshots } from '../repository/catalog.ts';
import { dropDamage, findDamage, measureRepository, salvageSnapshots } from '../repository/damage.ts';
import { noSpace, ResticError } from '../restic/output.ts';
import type { Session } from '../restic/session.ts';
import { lastSaved } from './claim-status.ts';
import type { Occasion, Part, Verification } from './plan-verification.ts';
import { afterPart, everything, planPart, postponeRepair, subsetOf } from './plan-verification.ts';

export interface VerifierOptions {
  /** Returns a session that may change the repository. */
  readonly open: () => Promise<Session>;
  readonly scratch: string;
  readonly clusterId: string;
  readonly occasion: () => Occasion;
  /** Stores the state, so that another node can continue. */
  readonly store: (state: Verification) => Promise<void>;
}

/** More packs would not fit into the record. The next check finds the others. */
const maxRecordedPacks = 2_000;

export class Verifier {
  readonly #options: VerifierOptions;
  #state: Verification;

  constructor(state: Verification, options: VerifierOptions) {
    this.#state = state;
    this.#options = options;
  }

  get isDamaged(): boolean {
    return this.#state.damagedPacks !== null;
  }

  /**
   * If the verification finds damage, the backup may rely on it, and so it is made again after the repair.
   */
  async around<Result>(
    backUp: () => Promise<Result>,
    isComplete: (result: Result) => boolean = () => true,
  ): Promise<Result> {
    if (!this.isDamaged) {
      try {
        const result = await backUp();
        await this.#noting(() => this.#verifyPart());
        if (!this.isDamaged) return result;
      } catch (error) {
        // A damaged index fails every backup.
        if (error instanceof ResticError && (error.fault === 'damaged' || error.fault === 'unknown'))
          await this.#noting(() => this.verify(null));
        if (!this.isDamaged) throw error;
      }
    }
    const isDropped = await this.#noting(() => this.#dropDamage());
    const result = await backUp().catch(async (error: unknown) => {
      // restic frees no space before the repair, so a full target must not prevent it for ever.
      if (isDropped && noSpace.test(messageOf(error))) await this.#noting(() => this.#finishRepair(false));
      throw error;
    });
    if (isDropped) await this.#noting(() => this.#finishRepair(isComplete(result)));
    return result;
  }

  /** @param part null for only the structure */
  async verify(part: Part | null): Promise<void> {
    const { open, clusterId, occasion } = this.#options;
    await using session = await open();
    const subset = part && subsetOf(part);
    // A repair removes data, so a bad link must not be taken for damage.
    const packs = (await findDamage(session, subset)) && (await findDamage(session, subset));
    if (packs !== null)
      return await this.#update({
        damagedPacks: packs.slice(0, maxRecordedPacks),
        proved: {},
        proving: {},
        position: 0,
      });
    if (part === null) return;
    const saved =
      part.first === 0 ? lastSaved(backupsIn(await listSnapshots(session)), clusterId) : new Map();
    const times = Object.fromEntries([...saved].map(([uid, { madeAt }]) => [uid, madeAt]));
    await this.#update({ ...afterPart(this.#state, part, times, occasion().now), problem: '' });
  }

  async #verifyPart(): Promise<void> {
    const occasion = this.#options.occasion();
    await using session = await this.#options.open();
    // Damage can make this fail, and the check then finds it.
    const repositoryBytes = await measureRepository(session).catch(() => this.#state.repositoryBytes);
    const { part, creditBytes } = planPart({ ...this.#state, repositoryBytes }, occasion);
    const since = Math.min(this.#state.since ?? occasion.now, occasion.now);
    await this.#update({ repositoryBytes, creditBytes, plannedAt: occasion.now, since });
    if (part === null) return;
    await this.verify(part);
    // A failing disk seldom damages only one pack.
    if (this.isDamaged && occasion.limitBytes === 0 && part.count < everything.count)
      await this.verify(everything);
  }

  async #dropDamage(): Promise<void> {
    await using session = await this.#options.open();
    await dropDamage(session, this.#state.damagedPacks ?? [], this.#options.scratch);
  }

  async #finishRepair(hasSavedAll: boolean): Promise<void> {
    await using session = await this.#options.open();
    if ((await findDamage(session, null)) !== null) {
      const postponed = hasSavedAll ? null : postponeRepair(this.#state, this.#options.occasion().now);
      if (postponed !== null) {
        await this.#update({ postponed });
        throw new Error(
          'The repair waits up to a week for a complete backup, which may bring the lost data back: see "trivet backups status".',
        );
      }
      await salvageSnapshots(session);
      const packs = await findDamage(session, this.#options.occasion().limitBytes === 0 ? '1/1' : null);
      if (packs !== null) {
        await this.#update({ damagedPacks: packs.slice(0, maxRecordedPacks) });
        throw new Error(
          'The repair has left damage. If "trivet backups run" does not remove it, choose a new repository: trivet enable backup --set repository=ADDRESS',
        );
      }
    }
    await this.#update({ damagedPacks: null, postponed: null, repairedAt: this.#options.occasion().now });
  }

  /**
   * A failure is reported by `trivet status`, and does not stop the backup. Returns whether the job worked.
   */
  async #noting(job: () => Promise<void>): Promise<boolean> {
    const problem = await job().then(() => '', messageOf);
    if (problem !== this.#state.problem) await this.#update({ problem });
    return problem === '';
  }

  async #update(change: Partial<Verification>): Promise<void> {
    this.#state = { ...this.#state, ...change };
    await this.#options.store(this.#state);
  }
}
