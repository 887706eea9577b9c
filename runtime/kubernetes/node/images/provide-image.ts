/**
 * Provides the image of a container, according to the container's `imagePullPolicy`. (pkg/kubelet/images)
 */

import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import type { Registry } from '../../../config/registries-schema.ts';
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { NodeContext } from '../context.ts';
import type { CriMessage } from '../engine/cri-messages.ts';
import { measurePull, type PullProgress } from '../engine/pull-progress.ts';
import type { PodEvent } from '../events.ts';
import { StartError } from '../pods/start-error.ts';
import { parseImageName } from '../registries/endpoints.ts';
import { writeHostsFiles } from '../registries/hosts-files.ts';
import { pullCredentials } from '../registries/pull-credentials.ts';
import { isOutage } from '../status/status-writer.ts';
import { explainPull, isRefusal } from './explain-pull.ts';
import { findOffers } from './find-offers.ts';
import type { LastImages } from './last-images.ts';
import { PullQueue, type PullTicket } from './pull-queue.ts';
import type { OfferedImage, PreparedPull, SiteSource } from './site-source.ts';
import { isSilent, patienceSeconds, untilDiskFull, watchPull } from './watch-pull.ts';

export type Image = CriMessage<'Image'>;

export interface ImagesOptions extends Pick<NodeContext, 'engine' | 'api' | 'tell' | 'clock'> {
  /** Default: no settings for registries, and no reports of progress. */
  readonly pulls?: PullSupport | undefined;
  /** Default: only a container's own earlier run counts. */
  readonly lastImages?: LastImages;
  /** Default: never. */
  readonly isDiskFull?: () => boolean;
  /** Called after each pull, before the image is used. Must not reject. */
  readonly onPulled?: (() => Promise<void>) | undefined;
}

export interface PullSupport {
  /** containerd's socket, which reports the progress of downloads. */
  readonly socket: string;
  /** The directory in which containerd looks for the settings of registries. */
  readonly directory: string;
  /** The setting in force. */
  readonly registries: () => readonly Registry[];
  /** A client that may read the Secrets of `kube-system`. */
  readonly logins: Pick<ApiClient, 'get'>;
  /** Default, and while it returns null: no shared images. */
  readonly site?: () => SiteSource | null;
}

interface Pull {
  readonly pod: Pod;
  readonly image: string;
  readonly tell: (event: PodEvent) => void;
  readonly ticket: PullTicket;
  /** The reason of the abort is a sentence for the pod's status. */
  readonly ending: AbortController;
  /** Whether a Secret with credentials could not be read, because the API did not answer. */
  lacksLogin?: boolean;
  /** Whether another version of the system has the image. Its registry may never have had it. */
  readonly isOfSystem: boolean;
  /** Set from the registry's first answer until the layers of other nodes have arrived. */
  isSharing?: boolean;
  prepared?: PreparedPull | undefined;
  /** Set while the pull waits for its turn, and could use a last image instead. */
  onSilentRegistry?: (() => void) | undefined;
}

/** A pull that waits longer for its turn gets an event. */
const silentWaitMilliseconds = 5_000;

export class Images {
  readonly #options: ImagesOptions;
  readonly #queue = new PullQueue();
  readonly #pulls = new Set<Pull>();

  constructor(options: ImagesOptions) {
    this.#options = options;
  }

  /**
   * @param beforePull called before a pull. This callback rejects if the container would be unable to start
   * even after the pull.
   * @param lastId the image of the container's previous run, for the case that the registry is unreachable
   * @throws StartError
   */
  async provide(
    pod: Pod,
    container: Container,
    beforePull: () => Promise<void>,
    lastId = '',
  ): Promise<Image> {
    const image = await this.#provide(pod, container, beforePull, lastId);
    // A container that has stayed on its own last image must not replace the record of a newer one.
    const { lastImages } = this.#options;
    const key = [pod.metadata?.namespace ?? '', container.image ?? ''] as const;
    const isUnchanged = [image.id, ...image.repoDigests].includes(lastId) && lastImages?.idOf(...key) !== '';
    if (!image.pinned && !isUnchanged) await lastImages?.record(...key, image.id);
    return image;
  }

  async #provide(
    pod: Pod,
    container: Container,
    beforePull: () => Promise<void>,
    lastId: string,
  ): Promise<Image> {
    const { name, image = '', imagePullPolicy } = container;
    const tell = (event: PodEvent): void => this.#options.tell(pod, { ...event, container: name });
    const site = this.#options.pulls?.site?.();
    const found = await this.#find(image);
    const { loaded, copy } = await findOffers(found?.pinned ? undefined : this.#options.pulls, container);
    const preferred = imagePullPolicy === 'Always' ? null : copy;
    const usable = (one: Image | null): Image | null => {
      if (one === null || !isUsable(one, container, loaded ?? preferred)) return null;
      tell({
        type: 'Normal',
        reason: 'Pulled',
        message: `Container image "${image}" already present on machine`,
      });
      return one;
    };
    const present = usable(found);
    if (present !== null) return present;
    if (imagePullPolicy === 'Never' && (loaded ?? copy) === null) {
      const message = `Container image "${image}" is not present with pull policy of Never`;
      tell({ type: 'Warning', reason: 'ErrImageNeverPull', message });
      throw new StartError('ErrImageNeverPull', message);
    }
    await beforePull();
    const own = await this.#find(lastId);
    const last =
      own ?? (await this.#find(this.#options.lastImages?.idOf(pod.metadata?.namespace ?? '', image)));
    const pull = {
      pod,
      image,
      tell,
      ticket: this.#queue.enter(image),
      ending: new AbortController(),
      isOfSystem: copy !== null,
    };
    this.#pulls.add(pull);
    try {
      if (loaded !== null) {
        pull.ticket.leave();
        return await this.#unpack(pull, loaded).catch((error: unknown) => own ?? Promise.reject(error));
      }
      if (preferred !== null) {
        const unpacked = await this.#unpack(pull, preferred).catch(
          (error: unknown) => found ?? (imagePullPolicy === 'Never' ? Promise.reject(error) : null),
        );
        if (unpacked !== null) return unpacked;
      }
      const pulled = this.#waitForTurn(pull).then(
        // Another pod may have pulled the image meanwhile.
        async () => usable(await this.#find(image)) ?? (await this.#pull(pull)),
      );
      const shared =
        (own === null && (site?.findPulled(pod.metadata?.namespace ?? '', image) ?? copy)) || null;
      const findLast = async () =>
        shared === null || hasDigest(last, shared.digest)
          ? last
          : await this.#unpack(pull, shared).catch(() => last);
      return await ((last ?? shared) === null ? pulled : this.#orLast(pull, pulled, findLast, own !== null));
    } finally {
      pull.ticket.leave();
      this.#pulls.delete(pull);
    }
  }

  /** Cancels the pulls of a deleted pod. */
  cancel(uid: string): void {
    for (const { pod, ending, ticket } of this.#pulls) {
      if (pod.metadata?.uid !== uid) continue;
      ending.abort('the pod no longer needs the image');
      ticket.leave();
    }
  }

  /** Returns the pulled image, or the last one if the registry is unreachable. */
  async #orLast(
    pull: Pull,
    pulled: Promise<Image>,
    findLast: () => Promise<Image | null>,
    isRestart: boolean,
  ): Promise<Image> {
    const { image, ending, tell } = pull;
    const done = new AbortController();
    const silent = this.#isSilent(pull, isRestart, done.signal);
    try {
      const first = await Promise.race([pulled, silent]);
      if (typeof first !== 'boolean') return first;
    } catch (error) {
      const isRefused = isRefusal(messageOf(error)) && pull.lacksLogin !== true && !pull.isOfSystem;
      if (!(error instanceof StartError) || ending.signal.aborted || isRefused) throw error;
    } finally {
      done.abort();
    }
    const last = await findLast();
    if (last === null) return await pulled;
    ending.abort(`no data for ${patienceSeconds}s`);
    const message = `Image "${image}" cannot be pulled now. The container ${isRestart ? 'restarts' : 'starts'} from its last image, ${last.repoDigests[0] ?? last.id}`;
    tell({ type: 'Warning', reason: 'UsingLastImage', message, outlastsOutage: true });
    return last;
  }

  /** A new pod's patience begins with its turn, so that a rollout gets the new image from a busy registry. */
  async #isSilent(pull: Pull, isRestart: boolean, signal: AbortSignal): Promise<boolean> {
    const { promise: reported, resolve } = Promise.withResolvers<boolean>();
    pull.onSilentRegistry = () => resolve(true);
    const turn = pull.ticket.ready.then(() => {
      pull.onSilentRegistry = undefined;
    });
    if (!isRestart && (await Promise.race([turn, reported]))) return true;
    const meter = this.#meter(pull.image);
    // While layers come from other nodes, the registry has no reason to send anything.
    const measure = async () => (pull.isSharing ? { bytes: 1, isDownloading: false } : await meter());
    const silent = await isSilent({ measure, clock: this.#options.clock, signal });
    if (silent && pull.onSilentRegistry === undefined) this.#reportSilence(pull.image);
    return silent;
  }

  #reportSilence(image: string): void {
    for (const other of this.#pulls)
      if (parseImageName(other.image).host === parseImageName(image).host) other.onSilentRegistry?.();
  }

  /** Returns a function that measures the image's download from now on. */
  #meter(image: string): () => Promise<PullProgress> {
    const { pulls } = this.#options;
    const sinceMilliseconds = Date.now();
    if (pulls === undefined) return async () => ({ bytes: 0, isDownloading: true });
    return () => measurePull(pulls.socket, parseImageName(image).repository, sinceMilliseconds);
  }

  async #find(image = ''): Promise<Image | null> {
    if (image === '') return null;
    return (await this.#options.engine.imageStatus({ image: { image } })).image;
  }

  /** @throws StartError */
  async #unpack({ image, tell, ending }: Pull, offered: OfferedImage): Promise<Image> {
    const { clock, onPulled, isDiskFull = () => false } = this.#options;
    const done = new AbortController();
    const signal = AbortSignal.any([ending.signal, untilDiskFull(isDiskFull, clock, done.signal)]);
    try {
      await offered.unpack(signal);
      await onPulled?.();
      const unpacked = await this.#find(image);
      if (unpacked === null) throw new Error('It disappeared after it was unpacked.');
      tell({
        type: 'Normal',
        reason: 'Pulled',
        message: `Container image "${image}" was taken from the site`,
      });
      return unpacked;
    } catch (error) {
      const message = `Failed to take image "${image}" from the site: ${signal.reason ?? messageOf(error)}`;
      tell({ type: 'Warning', reason: 'Failed', message });
      throw new StartError('ErrImagePull', message);
    } finally {
      done.abort();
    }
  }

  async #waitForTurn({ image, ticket, tell, ending }: Pull): Promise<void> {
    const message = `Waiting to pull image "${image}" after earlier pulls from the same registry`;
    const callOff = this.#options.clock.after(silentWaitMilliseconds, () =>
      tell({ type: 'Normal', reason: 'PullWaiting', message }),
    );
    await ticket.ready;
    callOff();
    if (ending.signal.aborted) throw new StartError('ErrImagePull', ending.signal.reason);
  }

  async #pull(pull: Pull): Promise<Image> {
    const { image, tell } = pull;
    tell({ type: 'Normal', reason: 'Pulling', message: `Pulling image "${image}"` });
    const startedMs = performance.now();
    const why = await this.#tryAll(pull);
    if (why !== null) {
      tell({ type: 'Warning', reason: 'Failed', message: `Failed to pull image "${image}": ${why}` });
      const isInvalid = why.startsWith('failed to parse image reference');
      throw new StartError(isInvalid ? 'InvalidImageName' : 'ErrImagePull', why);
    }
    await this.#options.onPulled?.();
    const pulled = await this.#find(image);
    if (pulled === null)
      throw new StartError('ErrImagePull', `the image "${image}" disappeared after it was pulled`);
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
    const message = `Successfully pulled image "${image}" in ${seconds}s. Image size: ${pulled.size} bytes.`;
    tell({ type: 'Normal', reason: 'Pulled', message });
    return pulled;
  }

  /** Tries the credentials one by one. Returns null after the first success, otherwise the errors. */
  async #tryAll(pull: Pull): Promise<string | null> {
    const { api, pulls, clock, isDiskFull = () => false } = this.#options;
    const registries = pulls?.registries() ?? [];
    if (pulls !== undefined) writeHostsFiles(pulls.directory, registries);
    const warn = (message: string, cause: unknown): void => {
      pull.lacksLogin ||= isOutage(cause);
      this.#options.tell(pull.pod, { type: 'Warning', reason: 'FailedToRetrieveImagePullSecret', message });
    };
    const sources = { api, logins: pulls?.logins ?? api, registries, warn };
    const credentials = await pullCredentials(sources, pull.pod, pull.image);
    const onAnswer = (): void => {
      pull.isSharing = true;
    };
    const request = { image: pull.image, tell: pull.tell, credentials, onAnswer, signal: pull.ending.signal };
    await using prepared = await pulls?.site?.()?.preparePull(request);
    [pull.isSharing, pull.prepared] = [false, prepared];
    const errors = new Set<string>();
    for (const auth of credentials.length === 0 ? [undefined] : credentials) {
      const done = new AbortController();
      const signal = AbortSignal.any([pull.ending.signal, untilDiskFull(isDiskFull, clock, done.signal)]);
      try {
        signal.throwIfAborted();
        this.#watch(pull, registries, done.signal);
        await this.#options.engine.pullImage({ image: { image: pull.image }, auth }, { signal });
        return null;
      } catch (error) {
        if (signal.aborted) return signal.reason;
        errors.add(explainPull(messageOf(error), Boolean(process.env.HTTPS_PROXY ?? process.env.HTTP_PROXY)));
      } finally {
        done.abort();
      }
    }
    return [...errors].join('; ');
  }

  /** @param registries the setting with which the pull has begun */
  #watch(
    { image, tell, ticket, ending, prepared }: Pull,
    registries: readonly Registry[],
    signal: AbortSignal,
  ): void {
    const { pulls, clock } = this.#options;
    if (pulls === undefined) return;
    const measure = this.#meter(image);
    const onStall = ({ isDownloading }: PullProgress): void => {
      if (isDownloading) this.#reportSilence(image);
      ticket.giveUpTurn();
      prepared?.onStall();
      if (isDownloading && !isDeepStrictEqual(registries, pulls.registries()))
        ending.abort('the pull has stalled, and is repeated with the changed setting "registries"');
    };
    void watchPull({ image, tell, measure, onStall, clock, signal });
  }
}

/** Whether a container can start from an image that the node has. */
function isUsable(image: Image, { imagePullPolicy }: Container, loaded: OfferedImage | null): boolean {
  // Pinned images belong to the root file system. They cannot be pulled, even if the policy is `Always`.
  return image.pinned || (loaded?.digest ? hasDigest(image, loaded.digest) : imagePullPolicy !== 'Always');
}

function hasDigest(image: Image | null, digest: string | null): boolean {
  return image?.repoDigests.some((name) => name.endsWith(`@${digest}`)) ?? false;
}
