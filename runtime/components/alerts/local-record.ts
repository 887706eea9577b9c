/** Keeps what a node needs to report after a restart without a quorum: secret URLs, and its own alerts. */

import { within } from '../../base/within.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext } from '../component.ts';
import { copyFilesOf } from '../containers/start.ts';
import { secretText } from '../own-secret.ts';
import { type Alert, alertsRecord, parseAlerts } from './alert.ts';
import { secretNameIn, urlSettings } from './declaration.ts';
import type { StoredAlerts } from './notifier.ts';

const limitMilliseconds = 5_000;

export class LocalRecord {
  readonly #context: ComponentContext;
  readonly #files;
  /** The URLs by the names of their settings, `alerts` and `sightings`. */
  readonly #values: Map<string, string>;
  #writing: Promise<void> = Promise.resolve();

  constructor(context: ComponentContext) {
    this.#context = context;
    this.#files = copyFilesOf(context, 'alerts');
    this.#values = this.#files.load() as Map<string, string>;
  }

  get secrets(): ReadonlyMap<string, string> {
    return this.#values;
  }

  get alerts(): readonly Alert[] {
    return parseAlerts(this.#values.get('alerts') ?? '');
  }

  get sightings(): string {
    return this.#values.get('sightings') ?? '';
  }

  keepAlerts({ alerts, sightings }: StoredAlerts): Promise<void> {
    this.#values.set('sightings', sightings);
    this.#values.set('alerts', alertsRecord.encode(alerts));
    return this.#save();
  }

  /** Keeps the known URLs if the API does not answer. */
  async readSecrets(): Promise<void> {
    if (this.#context.serving.obstacle !== null) return;
    const settings = addonSettings(this.#context.config(), 'alerts');
    const reads = urlSettings.map(async (kind) => {
      const name = secretNameIn(settings[kind]);
      if (name === null) return void this.#values.delete(kind);
      const secret = await this.#context.client.find(
        refIn(resources.secrets, { namespace: 'kube-system', name }),
      );
      this.#values.set(kind, secretText(secret, kind));
    });
    await within(limitMilliseconds, Promise.allSettled(reads));
    await this.#save();
  }

  async erase(): Promise<void> {
    this.#values.clear();
    await this.#writing;
    await this.#files.erase();
  }

  /** On a full disk, the values stay in memory, and the next call tries again. */
  #save(): Promise<void> {
    if (!this.#context.signal.aborted)
      this.#writing = this.#writing.then(() => this.#files.save(this.#values, () => false)).catch(() => {});
    return this.#writing;
  }
}
