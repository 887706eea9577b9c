/** Makes the backups of the addon when they are due, and records their results. Runs on one node. */

import { timeOf } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import { faultsOf } from '../../../cluster/backup/manifest.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { readSchedule, type Schedule } from '../../../kubernetes/controllers/cron-jobs/schedule.ts';
import { Semaphore } from '../../../kubernetes/node/pods/semaphore.ts';
import { awaitFirstStart } from '../../first-start.ts';
import { backupPaths } from '../paths.ts';
import { chooseBackup } from '../repository/catalog.ts';
import { reclaimSpace } from '../repository/reclaim-space.ts';
import { noSpace } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import type { BackupContext } from '../site.ts';
import { BucketCheck } from './bucket-check.ts';
import { freeBucket, makeBackup, openForUpkeep, type Removal, removeBackups } from './make-backup.ts';
import { readRecord, readTarget, writeRecord } from './own-objects.ts';
import { findOccupation, type Occupation } from './plan-ownership.ts';
import { currentRecord, type RunRecord, verificationOf, whyDue } from './plan-schedule.ts';
import type { Occasion } from './plan-verification.ts';
import { everything } from './plan-verification.ts';
import { readWriters } from './read-writers.ts';
import { Verifier } from './verifier.ts';

const lookMilliseconds = 20_000;
/** While another cluster has the repository, its list of snapshots is read this often. */
const occupiedMilliseconds = 600_000;
const maxShownFaults = 3;

export function scheduleOf({ config }: BackupContext): Schedule {
  return readSchedule(addonSettings(config(), 'backup').schedule, config().updates.timeZone);
}

export function occasionOf(site: BackupContext): Occasion {
  const now = site.clock.wallNow();
  const next = scheduleOf(site).nextAfter(now) ?? now;
  return {
    now,
    intervalMilliseconds: (scheduleOf(site).nextAfter(next) ?? next) - next,
    limitBytes: 1e6 * addonSettings(site.config(), 'backup').verifyMegabytes,
  };
}

export class BackupLeader {
  readonly turns = new Semaphore(1);
  readonly #site: BackupContext;
  readonly #expire: typeof removeBackups;
  #record: RunRecord | null = null;
  #isRunning = false;
  #occupied: { readonly sentence: string; readonly address: string; readonly until: number } | null = null;

  /** @param site its signal aborts when this node no longer leads */
  constructor(site: BackupContext, expire = removeBackups) {
    this.#expire = expire;
    this.#site = site;
  }

  get signal(): AbortSignal {
    return this.#site.signal;
  }

  details(): readonly string[] {
    const completeAt = this.#record?.completeAt;
    const { verifiedAt } = verificationOf(this.#record);
    const next = scheduleOf(this.#site).nextAfter(this.#record?.triedAt ?? this.#site.clock.wallNow());
    return [
      ...(this.#occupied && !this.#record?.isOwner ? [this.#occupied.sentence] : []),
      `last complete backup: ${completeAt ? timeOf(completeAt) : 'none'}`,
      `all data last verified: ${verifiedAt ? timeOf(verifiedAt) : 'not yet'} ("trivet backups status" shows each PVC)`,
      this.#isRunning
        ? `${this.#site.nodeName()} is making a backup`
        : `next backup: ${next ? timeOf(next) : 'never'}`,
    ];
  }

  async followSchedule(): Promise<void> {
    const { clock, members, log } = this.#site;
    const check = new BucketCheck(this.#site);
    await awaitFirstStart(this.#site, this.signal);
    const loop = { clock, signal: this.signal, everyMilliseconds: lookMilliseconds, waitsFirst: true };
    await repeat(loop, async () => {
      if (!members.isTimeAgreed()) return;
      await this.turns
        .take(async () => {
          const record = await this.#read();
          const bucketProblem = await check.runIfDue();
          if (bucketProblem !== null && bucketProblem !== (record.bucketProblem ?? ''))
            await this.#change({ bucketProblem });
          const why = record.address === '' ? null : whyDue(record, scheduleOf(this.#site), clock.wallNow());
          if (why !== null && !(await this.#waitsForOther())) await this.backUp(why);
        })
        .catch((error: unknown) => log.warn({ error: messageOf(error) }, 'a backup has failed'));
    });
  }

  /** Call this through `turns`. */
  async backUp(why: 'schedule' | 'retry' | 'request') {
    const site = this.#site;
    const before = await this.#read();
    // The run counts as failed until it ends, so that it is repeated after a power cut.
    const begun = {
      triedAt: site.clock.wallNow(),
      failures: why === 'retry' ? before.failures + 1 : 1,
    };
    const { occupation, failure } = await this.#findOccupation().then(
      (found) => ({ occupation: found, failure: null }),
      (error: unknown) => ({ occupation: null, failure: error }),
    );
    if (occupation !== null) throw new Error(occupation.sentence);
    await this.#change(begun);
    this.#isRunning = true;
    try {
      // An unreadable repository counts as a failed run, so that it is reported and tried again.
      if (failure !== null) throw failure;
      // After other failures, the uploaded data stays, because this run can use it.
      if (noSpace.test(before.problem)) {
        await this.#tidy();
        // If this fails, the backup reports the same cause.
        await this.#reclaim().catch(() => {});
      }
      await this.#repairIndex();
      const verifier = this.#verifier();
      const { access, ...made } = await verifier.around(
        () => makeBackup(site),
        ({ manifest }) => faultsOf(manifest).length === 0,
      );
      const faults = faultsOf(made.manifest);
      const problem = await this.#tidy();
      await this.#change(
        faults.length === 0
          ? { completeAt: begun.triedAt, access, failures: 0, problem, bucketProblem: '' }
          : {
              access: before.access ?? access,
              problem: `The last backup is incomplete: ${faults.slice(0, maxShownFaults).join('; ')}. See "trivet backups show".`,
            },
      );
      site.log.info({ id: made.id, complete: faults.length === 0 }, 'a backup was made');
      return made;
    } catch (error) {
      if (this.signal.aborted)
        throw new Error('The backup was interrupted, because this node no longer leads the addon.');
      await this.#change({ problem: `The last backup has failed. ${messageOf(error)}` });
      throw error;
    } finally {
      this.#isRunning = false;
    }
  }

  /** Reads all data, and records the result. Call this through `turns`. */
  async check(): Promise<void> {
    await this.#requireOwner();
    await this.#repairIndex();
    const verifier = this.#verifier();
    await verifier.verify(everything);
    if (verifier.isDamaged) throw new Error('The repository is damaged: "trivet backups run" repairs it.');
  }

  /** Call this through `turns`. */
  async delete(id: string): Promise<void> {
    await this.#requireOwner();
    const choose: Removal['choose'] = (all) => [chooseBackup(all, id)];
    await removeBackups(this.#site, { choose, markStaleIndex: this.#markStaleIndex });
  }

  /** Call this through `turns`. */
  async takeOver(): Promise<void> {
    const { isOwner } = await this.#read();
    if (!isOwner) await this.#change({ isOwner: true, ...(this.#occupied && { problem: '' }) });
  }

  async #requireOwner(): Promise<void> {
    const occupation = await this.#findOccupation();
    if (occupation !== null) throw new Error(occupation.sentence);
  }

  /** A real restore waits without a warning, because its backups resume by themselves. */
  async #waitsForOther(): Promise<boolean> {
    const { isOwner, address, problem } = await this.#read();
    const now = this.#site.clock.now();
    if (!isOwner && this.#occupied?.address === address && now < this.#occupied.until) return true;
    const found = await this.#findOccupation().catch(() => null);
    this.#occupied = found && { sentence: found.sentence, address, until: now + occupiedMilliseconds };
    if (found?.isProven && problem !== found.sentence) await this.#change({ problem: found.sentence });
    return found !== null;
  }

  /** A disk belongs to the cluster of its machine, so only a bucket can have another writer. */
  async #findOccupation(): Promise<Occupation | null> {
    const site = this.#site;
    const { isOwner, address, since } = await this.#read();
    if (isOwner || !address.startsWith('s3:')) return null;
    const { snapshots, ownIds } = await readWriters(site);
    const found = findOccupation(snapshots, { ids: ownIds, since }, scheduleOf(site), site.clock.wallNow());
    if (found === null) await this.#change({ isOwner: true });
    return found;
  }

  readonly #markStaleIndex = (): Promise<void> => this.#change({ hasStaleIndex: true });

  async #reclaim(): Promise<void> {
    try {
      await reclaimSpace(() => openForUpkeep(this.#site));
      await this.#change({ hasStaleIndex: false });
    } catch (error) {
      // While the repository is damaged, a pack that looks unused may be needed for its repair.
      if (!noSpace.test(messageOf(error)) || this.#verifier().isDamaged) throw error;
      await freeBucket(this.#site, [], this.#markStaleIndex);
    }
  }

  /**
   * Rejects while the index lists deleted packs. A backup would rely on them, and a check take them for
   * damage.
   */
  async #repairIndex(): Promise<void> {
    if (!this.#record?.hasStaleIndex) return;
    await using session = await openForUpkeep(this.#site);
    await runRestic(session, ['repair', 'index']).catch((error: unknown) => {
      if (!noSpace.test(messageOf(error))) throw error;
      throw new Error(
        `The bucket is full. Delete backups with "trivet backups delete ID", keep fewer, or enlarge it. Its server may need many minutes to count the freed space. ${messageOf(error)}`,
      );
    });
    await this.#change({ hasStaleIndex: false });
  }

  #verifier(): Verifier {
    const site = this.#site;
    const address = this.#record?.address;
    return new Verifier(verificationOf(this.#record), {
      open: async () => {
        if ((await readTarget(site)).address !== address)
          throw new Error('The address of the repository has changed: try again.');
        return await openForUpkeep(site);
      },
      scratch: backupPaths(site.config()).scratch,
      clusterId: site.credentials().clusterId,
      occasion: () => occasionOf(site),
      store: (verification) => this.#change({ verification }),
    });
  }

  /** Returns the problem, or ''. */
  async #tidy(): Promise<string> {
    // While the repository is damaged, an old backup may be the only good one.
    if (this.#verifier().isDamaged) return '';
    return await this.#expire(this.#site, { markStaleIndex: this.#markStaleIndex }).then(
      () => '',
      (error: unknown) => `Old backups could not be removed. ${messageOf(error)}`,
    );
  }

  async #read(): Promise<RunRecord> {
    const { credentials, clock } = this.#site;
    this.#record ??= await readRecord(this.#site);
    const { address } = await readTarget(this.#site);
    const record = currentRecord(this.#record, credentials().clusterId, address, clock.wallNow());
    if (record !== this.#record) await this.#write(record);
    return record;
  }

  #change(change: Partial<RunRecord>): Promise<void> {
    return this.#write({ ...this.#record!, ...change });
  }

  async #write(record: RunRecord): Promise<void> {
    this.signal.throwIfAborted();
    await writeRecord(this.#site, record);
    this.#record = record;
  }
}
