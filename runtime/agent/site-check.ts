/**
 * Keeps the API and the pods of a node off until its site has no obstacles for this version. This is for a
 * node without a replica: a spare during an update, or a blank machine that has just joined.
 */
import { monotonicNow, sleep } from '../base/host/time.ts';
import type { Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';
import { protocol } from '../base/protocol.ts';
import { authorityKey } from '../cluster/members/roster.ts';
import { clusterProgress } from '../cluster/migration-records.ts';
import type { Config } from '../config/schema.ts';
import type { Store } from '../datastore/store.ts';
import { readProgress } from '../migrations/run-migrations.ts';
import { noteOpened } from '../migrations/update-of-site.ts';

/** Without a quorum for this long, the pods matter more, and a voter will find the obstacle. */
const silentMilliseconds = 60_000;
/** An obstacle is reported after this time, because a site that has just formed removes one by itself. */
const graceMilliseconds = 10_000;
const [soonMilliseconds, againMilliseconds] = [50, 2_000];

export class SiteCheck {
  /** Why the node stays idle, in full sentences; '' if it does not. */
  refusal = '';
  readonly #config: Config;
  readonly #store: Store;
  readonly #log: Log;
  #passed: Promise<void> | null = null;
  #isClosed = false;

  constructor(config: Config, store: Store, log: Log) {
    this.#config = config;
    this.#store = store;
    this.#log = log;
  }

  /** Begins the check, and resolves when the node may work. Call it only for a member. */
  passed(): Promise<void> {
    this.#passed ??= this.#watch();
    return this.#passed;
  }

  pass(): void {
    this.refusal = '';
    this.#passed ??= Promise.resolve();
    try {
      noteOpened(this.#config);
    } catch (error) {
      this.#log.warn(`The version could not be noted, so the next start checks again: ${messageOf(error)}`);
    }
  }

  close(): void {
    this.#isClosed = true;
  }

  async #watch(): Promise<void> {
    const began = monotonicNow();
    let firstFound: number | null = null;
    for (;;) {
      const found = await this.#look().catch(() => null);
      // The API must not start after the agent has stopped.
      if (this.#isClosed) return new Promise(() => {});
      if (found === '') return this.pass();
      if (found !== null) firstFound ??= monotonicNow();
      if (firstFound === null && monotonicNow() - began > silentMilliseconds) return;
      if (found && found !== this.refusal && monotonicNow() - firstFound! > graceMilliseconds) {
        this.refusal = found;
        this.#log.error(found);
      }
      await sleep(monotonicNow() - began < againMilliseconds ? soonMilliseconds : againMilliseconds);
    }
  }

  /** Returns the obstacles as sentences; null while the founder has not stored the cluster's records. */
  async #look(): Promise<string | null> {
    // The store of an external etcd lacks the cluster's own records.
    if (this.#config.datastore.etcd !== undefined) return '';
    const store = this.#store;
    if ((await store.range({ key: authorityKey })).items.length === 0) return null;
    const { migrated, founded = 0 } = await readProgress({ store, record: clusterProgress });
    if (Math.max(migrated, founded) >= protocol) return '';
    const { findObstaclesInStore } = await import('../migrations/find-obstacles.ts');
    return await findObstaclesInStore(this.#config, store);
  }
}
