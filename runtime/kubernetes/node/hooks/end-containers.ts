/**
 * Ends containers. First runs their `preStop` hook, and waits until Services send no new connections
 * (`drains.ts`). Then sends SIGTERM, and kills the containers after the grace period. The hook and the wait
 * count as a part of the grace period. (pkg/kubelet/kuberuntime: killContainer)
 *
 * Containers end in the background, so that a long grace period does not block a worker. A later deletion can
 * still shorten the period.
 */

import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import { CriError } from '../engine/cri-error.ts';
import { endRank } from '../plan/plan-end.ts';
import { Deadline } from './deadline.ts';
import type { Drains } from './drains.ts';
import { runHook } from './run-hook.ts';

export interface ContainerEndsOptions
  extends Pick<NodeContext, 'engine' | 'clock' | 'tell' | 'log' | 'onChange' | 'signal'> {
  /** Default: containers end without waiting for Services. */
  readonly drains?: Pick<Drains, 'wait' | 'forget'>;
}

export interface EndRequest {
  readonly pod: Pod;
  readonly containerId: string;
  readonly name: string;
  /** The container's definition in the pod; null if the pod is no longer in the API. */
  readonly container: Container | null;
  /** The pod's address. */
  readonly host: string;
  readonly graceSeconds: number;
  /** Whether the whole pod ends. Then all containers share one grace period, even if they end one by one. */
  readonly isWholePod: boolean;
  /** The text of the event. */
  readonly message: string;
}

/**
 * The minimum time that a container gets to exit. A container gets this time even after a slow hook or a
 * forced deletion.
 */
const minEndMilliseconds = 2_000;
const retryMilliseconds = 1_000;

export class ContainerEnds {
  readonly #options: ContainerEndsOptions;
  /** The containers that are ending, by their ID. */
  readonly #ending = new Map<
    string,
    { readonly uid: string; readonly deadline: Deadline; readonly ended: Promise<void> }
  >();
  /** The times at which whole pods began to end, by their UID. */
  readonly #podBeganMilliseconds = new Map<string, number>();
  /** The ID of the container that was last stopped, by the pod's UID and the container's name. */
  readonly #stopped = new Map<string, Map<string, string>>();

  constructor(options: ContainerEndsOptions) {
    this.#options = options;
  }

  /** Begins to end a container. If it is already ending, this can only shorten its grace period. */
  end(request: EndRequest): void {
    const { clock, tell } = this.#options;
    const { pod, containerId, graceSeconds, isWholePod, name } = request;
    const uid = pod.metadata?.uid ?? '';
    const nowMilliseconds = clock.now();
    if (isWholePod && !this.#podBeganMilliseconds.has(uid))
      this.#podBeganMilliseconds.set(uid, nowMilliseconds);
    const beganMilliseconds = isWholePod
      ? (this.#podBeganMilliseconds.get(uid) ?? nowMilliseconds)
      : nowMilliseconds;
    const atMilliseconds = Math.max(
      beganMilliseconds + graceSeconds * 1000,
      nowMilliseconds + minEndMilliseconds,
    );
    const known = this.#ending.get(containerId)?.deadline;
    if (known !== undefined) {
      if (atMilliseconds < known.atMilliseconds) known.moveTo(atMilliseconds);
      return;
    }
    const deadline = new Deadline(clock, atMilliseconds);
    // A sidecar's hook runs at once, so that a proxy can begin to drain. Only its SIGTERM waits for the
    // others.
    const waits = isWholePod && endRank(pod, name) > 0;
    const before = [...this.#ending.values()]
      .filter((one) => waits && one.uid === uid)
      .map((one) => one.ended);
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    this.#ending.set(containerId, { uid, deadline, ended });
    const stopped = this.#stopped.get(uid) ?? new Map<string, string>();
    const isRepeated = stopped.get(name) === containerId;
    this.#stopped.set(uid, stopped.set(name, containerId));
    if (!isRepeated)
      tell(pod, { type: 'Normal', reason: 'Killing', message: request.message, container: name });
    const run = isRepeated ? this.#repeat(request, deadline) : this.#run(request, deadline, before);
    void run.finally(() => {
      resolve();
      deadline.cancel();
      this.#ending.delete(containerId);
      this.#options.onChange(uid);
    });
  }

  /** Shortens the grace period of a pod's ending containers to the minimum, after a forced deletion. */
  hurry(uid: string): void {
    const atMilliseconds = this.#options.clock.now() + minEndMilliseconds;
    for (const { uid: of, deadline } of this.#ending.values())
      if (of === uid && atMilliseconds < deadline.atMilliseconds) deadline.moveTo(atMilliseconds);
  }

  /** Call this when nothing of the pod is left on the node. */
  forget(uid: string): void {
    this.#podBeganMilliseconds.delete(uid);
    this.#stopped.delete(uid);
    this.#options.drains?.forget(uid);
  }

  /** Never rejects. */
  async #run(request: EndRequest, deadline: Deadline, before: readonly Promise<void>[]): Promise<void> {
    const { clock } = this.#options;
    if (request.graceSeconds > 0)
      await Promise.all([this.#runHook(request, deadline), this.#drain(request, deadline)]);
    if (before.length > 0 && deadline.leftMilliseconds > 0)
      await Promise.race([Promise.all(before), deadline.passed]);
    const minMilliseconds = clock.now() + minEndMilliseconds;
    if (deadline.atMilliseconds < minMilliseconds) deadline.moveTo(minMilliseconds);
    // A later deletion can set an earlier deadline while the engine still waits for the original timeout. So
    // kill the container at the new deadline.
    const late = deadline.passed.then(() => this.#stop(request, 0));
    await Promise.race([this.#stop(request, Math.ceil(deadline.leftMilliseconds / 1000)), late]);
  }

  /** An overloaded engine can confirm a stop, and still list the container as running. */
  async #repeat(request: EndRequest, deadline: Deadline): Promise<void> {
    await pause(this.#options.clock, retryMilliseconds, this.#options.signal);
    await this.#stop(request, Math.ceil(deadline.leftMilliseconds / 1000));
  }

  /** Waits for at most half of the grace period, so that the program has time to end. */
  async #drain({ pod, isWholePod }: EndRequest, deadline: Deadline): Promise<void> {
    const { drains } = this.#options;
    if (drains === undefined || !isWholePod || pod.metadata?.deletionTimestamp === undefined) return;
    await Promise.race([drains.wait(pod, deadline.leftMilliseconds / 2), deadline.passed]);
  }

  async #runHook(request: EndRequest, deadline: Deadline): Promise<void> {
    const { pod, container, containerId, host, name } = request;
    const hook = container?.lifecycle?.preStop;
    if (container === null || hook === undefined) return;
    const ending = new AbortController();
    const late = deadline.passed.then(() => 'it did not end within the grace period');
    const run = runHook(this.#options, hook, { containerId, container, host }, ending.signal);
    const why = await Promise.race([run, late]);
    ending.abort();
    if (why === null) return;
    const message = `PreStopHook failed: ${why}`;
    this.#options.tell(pod, { type: 'Warning', reason: 'FailedPreStopHook', message, container: name });
  }

  /** Repeats `stopContainer` until it succeeds. */
  async #stop({ containerId, name }: EndRequest, timeout: number): Promise<void> {
    const { engine, clock, log, signal } = this.#options;
    while (this.#ending.has(containerId) && !signal.aborted) {
      try {
        await engine.stopContainer({ containerId, timeout });
        return;
      } catch (error) {
        if (error instanceof CriError && error.code === 'notFound') return;
        log.debug({ container: name, error: messageOf(error) }, 'a container could not be stopped yet');
        await pause(clock, retryMilliseconds, signal);
      }
    }
  }
}
