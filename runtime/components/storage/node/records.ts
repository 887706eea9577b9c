/** Follows the PersistentVolumes for a node, and stores their records. A volume never goes back in time. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { Informer } from '../../../kubernetes/client/machinery/informer.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { withRecord } from '../volume-object.ts';

export class Records {
  readonly #client: ApiClient;
  readonly #informer: Informer;
  /** Answers of the API that the informer may not have yet. */
  readonly #answers = new Map<string, ApiObject>();

  constructor(client: ApiClient, informer: Informer) {
    this.#client = client;
    this.#informer = informer;
  }

  known(name: string): ApiObject | null {
    const answer = this.#answers.get(name);
    if (answer && !this.#informer.hasReached(answer.metadata.resourceVersion ?? '')) return answer;
    this.#answers.delete(name);
    return this.#informer.lister.byKey(name);
  }

  /** Asks the quorum. */
  async read(name: string): Promise<ApiObject | null> {
    const volume = await this.#client.find({ ...resources.persistentVolumes, namespace: '', name });
    if (volume !== null) this.#remember(volume);
    return volume;
  }

  /** Returns false if the volume has changed meanwhile. */
  async store(volume: ApiObject, record: VolumeRecord): Promise<boolean> {
    try {
      this.#remember(
        await this.#client.update<unknown>(resources.persistentVolumes, withRecord(volume, record)),
      );
      return true;
    } catch (error) {
      if (!(error instanceof ApiError) || error.reason !== 'Conflict') throw error;
      await this.read(volume.metadata.name ?? '');
      return false;
    }
  }

  /** Applies a change to the newest record, until it is stored. Returns false if the change returns null. */
  async change(name: string, change: (record: VolumeRecord) => VolumeRecord | null): Promise<boolean> {
    for (;;) {
      const volume = this.known(name);
      const record = recordOf(volume);
      const next = record && change(record);
      if (volume === null || next === null) return false;
      if (await this.store(volume, next)) return true;
    }
  }

  #remember(volume: ApiObject): void {
    const { name = '', resourceVersion } = volume.metadata;
    if (Number(resourceVersion) > Number(this.known(name)?.metadata.resourceVersion ?? 0))
      this.#answers.set(name, volume);
  }
}
