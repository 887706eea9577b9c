/**
 * Watches the ConfigMaps and Secrets in the volumes of running pods, so that a change updates their files.
 * (pkg/kubelet/util/manager)
 */
import { isDeepStrictEqual } from 'node:util';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { openInformer } from '../../client/machinery/informer.ts';
import { resources } from '../../client/object-ref.ts';
import type { NodeContext } from '../context.ts';
import { namesInVolumes } from './source-names.ts';

export type VolumeSourcesOptions = Pick<NodeContext, 'api' | 'clock' | 'log' | 'onChange' | 'signal'>;

interface FollowedPod {
  /** The pod's labels and annotations, which its files may contain. */
  readonly texts: object;
  readonly objects: readonly string[];
  isStale: boolean;
}

interface Watch {
  readonly uids: Set<string>;
  readonly ending: AbortController;
}

export class VolumeSources {
  readonly #options: VolumeSourcesOptions;
  readonly #pods = new Map<string, FollowedPod>();
  /** By the resource, namespace and name of an object. */
  readonly #watches = new Map<string, Watch>();

  constructor(options: VolumeSourcesOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => {
      for (const { ending } of this.#watches.values()) ending.abort();
    });
  }

  /**
   * Returns whether the pod's files may be outdated. True for a pod that was started before this agent began
   * to run.
   */
  isStale(pod: Pod): boolean {
    const { isStale = true, texts } = this.#pods.get(pod.metadata?.uid ?? '') ?? {};
    return isStale || !isDeepStrictEqual(texts, textsOf(pod));
  }

  /** Call this before reading the objects, so that each later change marks the files as outdated again. */
  follow(pod: Pod): void {
    const { uid = '', namespace = '' } = pod.metadata ?? {};
    const known = this.#pods.get(uid);
    const { configMaps, secrets } = namesInVolumes(pod);
    const objects = known?.objects ?? [
      ...[...configMaps].map((name) => `configMaps/${namespace}/${name}`),
      ...[...secrets].map((name) => `secrets/${namespace}/${name}`),
    ];
    this.#pods.set(uid, { texts: textsOf(pod), objects, isStale: false });
    if (known === undefined) for (const key of objects) this.#watch(key, uid);
  }

  /** Marks the pod's files as outdated. */
  expire(uid: string): void {
    const pod = this.#pods.get(uid);
    if (pod !== undefined) pod.isStale = true;
  }

  forget(uid: string): void {
    for (const key of this.#pods.get(uid)?.objects ?? []) {
      const watch = this.#watches.get(key);
      watch?.uids.delete(uid);
      if (watch?.uids.size !== 0) continue;
      watch.ending.abort();
      this.#watches.delete(key);
    }
    this.#pods.delete(uid);
  }

  #watch(key: string, uid: string): void {
    const known = this.#watches.get(key);
    if (known !== undefined) {
      known.uids.add(uid);
      return;
    }
    const { api, clock, log } = this.#options;
    const watch: Watch = { uids: new Set([uid]), ending: new AbortController() };
    this.#watches.set(key, watch);
    const [resource, namespace = '', name] = key.split('/') as ['configMaps' | 'secrets', string, string];
    const informer = openInformer({
      client: api,
      // Watch each object separately, because a node is not allowed to watch all objects. The metadata is
      // enough to notice a change.
      of: {
        ...resources[resource],
        namespace,
        fieldSelector: `metadata.name=${name}`,
        metadataOnly: true,
      },
      clock,
      random: Math.random,
      log,
      signal: watch.ending.signal,
    });
    informer.listen(() => {
      for (const each of watch.uids) {
        this.expire(each);
        this.#options.onChange(each);
      }
    });
  }
}

function textsOf({ metadata }: Pod): object {
  return { labels: metadata?.labels ?? {}, annotations: metadata?.annotations ?? {} };
}
