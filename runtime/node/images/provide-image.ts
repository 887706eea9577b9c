/**
 * Provides the image of a container, according to the container's `imagePullPolicy`. (pkg/kubelet/images)
 */
import type { Container, Pod, Secret } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../controllers/client/api-client.ts';
import { resources } from '../../controllers/client/places.ts';
import type { Clock } from '../../controllers/machinery/clock.ts';
import { messageOf } from '../../message-of.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError } from '../engine/cri-error.ts';
import type { CriMessage } from '../engine/cri-messages.ts';
import type { TellEvent } from '../events.ts';
import { StartError } from '../pods/start-error.ts';
import { Turns } from '../pods/turns.ts';
import { type Credential, credentialsIn } from './credentials.ts';

export type Image = CriMessage<'Image'>;

export interface ImagesOptions {
  readonly engine: CriClient;
  readonly api: ApiClient;
  readonly tell: TellEvent;
  readonly clock?: Clock;
  readonly pulls?: PullSupport | undefined;
}

export interface PullSupport {
  /** containerd's socket, which reports the progress of downloads. */
  readonly socket: string;
}

/**
 * The number of images that are pulled at the same time. More parallel pulls would only make each pull
 * slower.
 */
const pullsAtOnce = 3;

export class Images {
  readonly #options: ImagesOptions;
  readonly #turns = new Turns(pullsAtOnce);
  /** The abort controllers of running pulls, by the UID of the pod that needs the image. */
  readonly #pulling = new Map<string, AbortController>();

  constructor(options: ImagesOptions) {
    this.#options = options;
  }

  /**
   * @param beforePull called before a pull. This callback rejects if the container would be unable to start
   * even after the pull.
   * @throws StartError
   */
  async provide(pod: Pod, container: Container, beforePull: () => Promise<void>): Promise<Image> {
    const { image = '', imagePullPolicy } = container;
    const present = await this.#find(image);
    // Pinned images belong to the root file system. They cannot be pulled, even if the policy is `Always`.
    if (present !== null && (present.pinned || imagePullPolicy !== 'Always')) return present;
    if (imagePullPolicy === 'Never')
      throw new StartError(
        'ErrImageNeverPull',
        `Container image "${image}" is not present with pull policy of Never`,
      );
    await beforePull();
    const uid = pod.metadata?.uid ?? '';
    const ending = new AbortController();
    this.#pulling.set(uid, ending);
    try {
      await this.#turns.take(() => this.#pull(pod, container, ending.signal));
    } finally {
      this.#pulling.delete(uid);
    }
    const pulled = await this.#find(image);
    if (pulled === null)
      throw new StartError('ErrImagePull', `the image "${image}" disappeared after it was pulled`);
    return pulled;
  }

  /** Cancels the pull for a deleted pod. */
  cancel(uid: string): void {
    this.#pulling.get(uid)?.abort();
  }

  async #find(image: string): Promise<Image | null> {
    return (await this.#options.engine.imageStatus({ image: { image } })).image;
  }

  async #pull(pod: Pod, { name, image = '' }: Container, signal: AbortSignal): Promise<void> {
    const { tell } = this.#options;
    tell(pod, { type: 'Normal', reason: 'Pulling', message: `Pulling image "${image}"`, container: name });
    const startedMs = performance.now();
    const credentials = await this.#credentials(pod, image);
    const why = await this.#tryAll(image, credentials, signal);
    if (why !== null) {
      const message = `Failed to pull image "${image}": ${why}`;
      tell(pod, { type: 'Warning', reason: 'Failed', message, container: name });
      throw new StartError('ErrImagePull', why);
    }
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
    const message = `Successfully pulled image "${image}" in ${seconds}s`;
    tell(pod, { type: 'Normal', reason: 'Pulled', message, container: name });
  }

  /** Tries the credentials one by one. Returns null after the first success, otherwise the last error. */
  async #tryAll(
    image: string,
    credentials: readonly Credential[],
    signal: AbortSignal,
  ): Promise<string | null> {
    let why = '';
    for (const auth of credentials.length === 0 ? [undefined] : credentials) {
      try {
        await this.#options.engine.pullImage({ image: { image }, auth }, { signal });
        return null;
      } catch (error) {
        why = whyOf(error);
        if (signal.aborted) return why;
      }
    }
    return why;
  }

  /**
   * Reads the pod's pull secrets. Admission has already added the service account's pull secrets to the pod.
   */
  async #credentials(pod: Pod, image: string): Promise<readonly Credential[]> {
    const { api, tell } = this.#options;
    const namespace = pod.metadata?.namespace ?? '';
    const found: Credential[] = [];
    for (const { name = '' } of pod.spec?.imagePullSecrets ?? []) {
      try {
        const secret = (await api.get({ ...resources.secrets, namespace, name })) as unknown as Secret;
        found.push(...credentialsIn(secret, image));
      } catch (error) {
        const message = `Unable to use the image pull secret "${name}": ${messageOf(error)}`;
        tell(pod, { type: 'Warning', reason: 'FailedToRetrieveImagePullSecret', message });
      }
    }
    return found;
  }
}

function whyOf(error: unknown): string {
  return error instanceof CriError ? error.message.replace(/^containerd, PullImage: /, '') : String(error);
}
