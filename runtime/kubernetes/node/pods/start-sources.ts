/** Reads a pod's ConfigMaps, Secrets and tokens from the API, or from the local copy during an outage. */

import type { Typed } from '../../api/objects/object-bytes.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ObjectRef } from '../../client/object-ref.ts';
import { withApiLimit } from '../api-limit.ts';
import type { NodeContext } from '../context.ts';
import type { LocalCopy } from '../local-copy/local-copy.ts';
import { recordKey, tokenKey } from '../local-copy/records.ts';
import { isOutage } from '../status/status-writer.ts';
import type { VolumeSources } from '../volumes/follow-sources.ts';
import type { FileSources } from '../volumes/plan-files.ts';
import { type PodTokens, readSources } from './read-sources.ts';

export interface StartSourcesOptions extends Pick<NodeContext, 'api' | 'clock' | 'log'> {
  readonly copy: LocalCopy;
  readonly tokens: PodTokens;
  readonly sources: Pick<VolumeSources, 'expire'>;
}

/** One restart reads several times, but should wait for a silent API only once. */
const outageMilliseconds = 15_000;

export class StartSources {
  readonly #options: StartSourcesOptions;
  /**
   * For each pod whose objects were read before: until this time, its starts use the copy without asking the
   * API.
   */
  readonly #outageUntilMilliseconds = new Map<string, number>();

  constructor(options: StartSourcesOptions) {
    this.#options = options;
  }

  /** Reads the objects for a start. Returns the copy if the API does not answer. */
  async read(pod: Pod, services: readonly Service[]): Promise<FileSources> {
    const { copy, clock, sources, log } = this.#options;
    const { uid = '', namespace, name } = pod.metadata ?? {};
    try {
      if (clock.now() >= (this.#outageUntilMilliseconds.get(uid) ?? 0))
        return await this.renew(pod, services);
    } catch (error) {
      if (!isOutage(error)) throw error;
    }
    sources.expire(uid);
    const saved = await readSources(
      {
        find: async <Type>(ref: ObjectRef<Type>) =>
          copy.read(recordKey(ref.resource, ref)) as Typed<Type> | null,
      },
      { get: async (_, projection) => copy.read(tokenKey(pod, projection)) as string | null },
      pod,
      services,
    );
    log.debug({ pod: `${namespace}/${name}` }, 'the API does not answer, so a pod uses the local copy');
    return saved;
  }

  /** Reads the objects from the API, and records them in the copy. */
  async renew(pod: Pod, services: readonly Service[]): Promise<FileSources> {
    const { api, copy, tokens, clock } = this.#options;
    const uid = pod.metadata?.uid ?? '';
    const get: PodTokens['get'] = async (_, projection) => {
      const text = await tokens.get(pod, projection);
      copy.put(tokenKey(pod, projection), text);
      return text;
    };
    const reading = readSources(copy.recording(api), { get }, pod, services);
    // A new pod gains nothing by giving up early.
    const hasCopy = this.#outageUntilMilliseconds.has(uid) || copy.state === 'inUse';
    try {
      const sources = await (hasCopy ? withApiLimit(clock, reading) : reading);
      this.#outageUntilMilliseconds.set(uid, 0);
      return sources;
    } catch (error) {
      if (hasCopy && isOutage(error))
        this.#outageUntilMilliseconds.set(uid, clock.now() + outageMilliseconds);
      throw error;
    }
  }

  forget(uid: string): void {
    this.#outageUntilMilliseconds.delete(uid);
  }
}
