/** Makes the backups of the addon when they are due, and records their results. Runs on one node. */
import { pause, timeOf } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { faultsOf } from '../../../cluster/backup/manifest.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { readSchedule, type Schedule } from '../../../kubernetes/controllers/cron-jobs/schedule.ts';
import { oneAtATime, type Site } from '../site.ts';
import { makeBackup, reclaimSpace, removeBackups } from './make-backup.ts';
import { readRecord, writeRecord } from './own-objects.ts';
import { currentRecord, type RunRecord, whyDue } from './plan-schedule.ts';

const lookMilliseconds = 20_000;
const maxShownFaults = 3;

export function scheduleOf({ config }: Site): Schedule {
  return readSchedule(addonSettings(config(), 'backup').schedule, config().updates.timeZone);
}

export class BackupLeader {
  readonly signal: AbortSignal;
  readonly inTurn = oneAtATime();
  readonly #site: Site;
  #record: RunRecord | null = null;
  #isRunning = false;

  constructor(site: Site, signal: AbortSignal) {
    this.#site = site;
    this.signal = signal;
  }

  details(): readonly string[] {
    const completeAt = this.#record?.completeAt;
    const next = scheduleOf(this.#site).nextAfter(this.#record?.triedAt ?? this.#site.clock.wallNow());
    return [
      `last complete backup: ${completeAt ? timeOf(completeAt) : 'none'}`,
      this.#isRunning
        ? `${this.#site.nodeName()} is making a backup`
        : `next backup: ${next ? timeOf(next) : 'never'}`,
    ];
  }

  async followSchedule(): Promise<void> {
    const { clock, members, log } = this.#site;
    for (;;) {
      await pause(clock, lookMilliseconds, this.signal);
      if (this.signal.aborted) return;
      if (!members.isTimeAgreed()) continue;
      await this.inTurn(async () => {
        const record = await this.#read();
        const why = record.address === '' ? null : whyDue(record, scheduleOf(this.#site), clock.wallNow());
        if (why !== null) await this.backUp(why);
      }).catch((error: unknown) => log.warn({ error: messageOf(error) }, 'a backup has failed'));
    }
  }

  /** Call this through `inTurn`. */
  async backUp(why: 'schedule' | 'retry' | 'request') {
    const site = this.#site;
    const before = await this.#read();
    // The run counts as failed until it ends, so that it is repeated after a power cut.
    const begun = {
      ...before,
      triedAt: site.clock.wallNow(),
      failures: why === 'retry' ? before.failures + 1 : 1,
    };
    await this.#write(begun);
    this.#isRunning = true;
    try {
      // After other failures, the uploaded data stays, because this run can use it.
      if (/is full|no space/i.test(before.problem)) {
        await this.#tidy();
        // If this fails, the backup reports the same cause.
        await reclaimSpace(site, this.signal).catch(() => {});
      }
      const made = await makeBackup(site, this.signal);
      const faults = faultsOf(made.manifest);
      const problem = await this.#tidy();
      await this.#write(
        faults.length === 0
          ? { ...begun, completeAt: begun.triedAt, failures: 0, problem }
          : {
              ...begun,
              problem: `The last backup is incomplete: ${faults.slice(0, maxShownFaults).join('; ')}. See "trivet backups show".`,
            },
      );
      site.log.info({ id: made.id, complete: faults.length === 0 }, 'a backup was made');
      return made;
    } catch (error) {
      if (this.signal.aborted)
        throw new Error('The backup was interrupted, because this node no longer leads the addon.');
      await this.#write({ ...begun, problem: `The last backup has failed. ${messageOf(error)}` });
      throw error;
    } finally {
      this.#isRunning = false;
    }
  }

  /** Returns the problem, or ''. */
  #tidy(): Promise<string> {
    return removeBackups(this.#site, this.signal).then(
      () => '',
      (error: unknown) => `Old backups could not be removed. ${messageOf(error)}`,
    );
  }

  async #read(): Promise<RunRecord> {
    const { config, credentials, clock } = this.#site;
    this.#record ??= await readRecord(this.#site);
    const { repository } = addonSettings(config(), 'backup');
    const record = currentRecord(this.#record, credentials().clusterId, repository, clock.wallNow());
    if (record !== this.#record) await this.#write(record);
    return record;
  }

  async #write(record: RunRecord): Promise<void> {
    this.signal.throwIfAborted();
    await writeRecord(this.#site, record);
    this.#record = record;
  }
}
