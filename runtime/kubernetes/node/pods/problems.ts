/** Remembers failed starts of containers and sandboxes, and decides when to try again. */

import { backoff } from '../../../base/backoff.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf, type StartProblem } from '../plan/observed.ts';
import { backOffOf } from '../plan/restarts.ts';
import { pluginsPending, type StartError } from './start-error.ts';

interface Remembered {
  readonly reason: string;
  readonly message: string;
  /** The container's image at the time. A new image is tried at once. */
  readonly image: string | undefined;
  readonly tries: number;
  readonly againAtMilliseconds: number;
}

/**
 * The first pause after a missing object or volume. It is short, because the object may be created at any
 * time, and the check is cheap. The pause doubles with each try.
 */
const configurationMilliseconds = 1_000;
const maxConfigurationMilliseconds = 30_000;
/** This pause does not grow, as with the kubelet. A mesh refuses sandboxes until its own pods run. */
const sandboxMilliseconds = 10_000;

export class StartProblems {
  readonly #byPod = new Map<string, Map<string, Remembered>>();
  readonly #now: () => number;

  /** @param now monotonic milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** @param name the container's name; '' for the sandbox */
  add(pod: Pod, name: string, { reason, message, hasWaited }: StartError): void {
    const uid = pod.metadata?.uid ?? '';
    const ofPod = this.#byPod.get(uid) ?? new Map<string, Remembered>();
    const tries = hasWaited ? 1 : (ofPod.get(name)?.tries ?? 0) + 1;
    this.#byPod.set(
      uid,
      ofPod.set(name, {
        reason,
        message,
        image: imageOf(pod, name),
        tries,
        againAtMilliseconds: this.#now() + pauseAfter(reason, tries),
      }),
    );
  }

  of(pod: Pod): ReadonlyMap<string, StartProblem> {
    const uid = pod.metadata?.uid ?? '';
    for (const [name, { image }] of this.#byPod.get(uid) ?? [])
      if (image !== imageOf(pod, name)) this.forget(uid, name);
    const described = [...(this.#byPod.get(uid) ?? [])].map(([name, one]): [string, StartProblem] => {
      const againInMilliseconds = Math.max(0, one.againAtMilliseconds - this.#now());
      const isPull = one.reason === 'ErrImagePull' && one.tries > 1;
      const text = isPull ? `Back-off pulling image "${one.image}": ${one.message}` : one.message;
      return [name, { reason: isPull ? 'ImagePullBackOff' : one.reason, message: text, againInMilliseconds }];
    });
    return new Map(described);
  }

  forget(uid: string, name?: string): void {
    if (name === undefined) this.#byPod.delete(uid);
    else this.#byPod.get(uid)?.delete(name);
  }
}

function pauseAfter(reason: string, tries: number): number {
  if (reason === 'FailedCreatePodSandBox') return sandboxMilliseconds;
  return ['CreateContainerConfigError', 'FailedMount', pluginsPending].includes(reason)
    ? backoff(tries - 1, { first: configurationMilliseconds, max: maxConfigurationMilliseconds })
    : backOffOf(tries + 1);
}

function imageOf(pod: Pod, name: string): string | undefined {
  return allContainersOf(pod).find((one) => one.name === name)?.image;
}
