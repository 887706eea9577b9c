/**
 * Keeps each pod's ConfigMaps, Secrets and tokens in memory, so that its containers restart without the
 * API.
 */
import type { Pod, Service } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../controllers/client/api-client.ts';
import type { Clock } from '../../controllers/machinery/clock.ts';
import type { Log } from '../../logging/log.ts';
import { withApiLimit } from '../api-limit.ts';
import { allContainersOf } from '../plan/observed.ts';
import { isOutage } from '../status/status-writer.ts';
import type { VolumeSources } from '../volumes/follow-sources.ts';
import type { FileSources } from '../volumes/plan-files.ts';
import { type PodTokens, readSources } from './read-sources.ts';

export interface StartSourcesOptions {
  readonly api: ApiClient;
  readonly tokens: PodTokens;
  readonly sources: Pick<VolumeSources, 'expire'>;
  readonly clock: Clock;
  readonly log: Log;
}

interface Copy {
  readonly sources: FileSources;
  /** A later ephemeral container may need objects that the copy lacks. */
  readonly containerCount: number;
  /** Until this time, starts use the copy without asking the API. */
  outageUntilMs: number;
}

/** One restart reads several times, but should wait for a silent API only once. */
const outageMilliseconds = 15_000;

export class StartSources {
  readonly #options: StartSourcesOptions;
  readonly #copies = new Map<string, Copy>();

  constructor(options: StartSourcesOptions) {
    this.#options = options;
  }

  /** Reads the objects for a start. Returns the copy if the API does not answer. */
  async read(pod: Pod, services: readonly Service[]): Promise<FileSources> {
    const { clock, sources, log } = this.#options;
    const { uid = '', namespace, name } = pod.metadata ?? {};
    const copy = this.#copies.get(uid);
    if (copy?.containerCount !== allContainersOf(pod).length) return await this.renew(pod, services);
    try {
      if (clock.now() >= copy.outageUntilMs) return await this.renew(pod, services);
    } catch (error) {
      if (!isOutage(error)) throw error;
    }
    log.info(
      { pod: `${namespace}/${name}` },
      'the API does not answer, so a pod uses its last known configuration',
    );
    sources.expire(uid);
    return { ...copy.sources, services };
  }

  /** Reads the objects from the API, and replaces the copy. */
  async renew(pod: Pod, services: readonly Service[]): Promise<FileSources> {
    const { api, tokens, clock } = this.#options;
    const uid = pod.metadata?.uid ?? '';
    const copy = this.#copies.get(uid);
    const reading = readSources(api, tokens, pod, services);
    try {
      // Without a copy, the pod gains nothing by giving up early.
      const sources = await (copy === undefined ? reading : withApiLimit(clock, reading));
      this.#copies.set(uid, { sources, containerCount: allContainersOf(pod).length, outageUntilMs: 0 });
      return sources;
    } catch (error) {
      if (copy !== undefined && isOutage(error)) copy.outageUntilMs = clock.now() + outageMilliseconds;
      throw error;
    }
  }

  forget(uid: string): void {
    this.#copies.delete(uid);
  }
}
