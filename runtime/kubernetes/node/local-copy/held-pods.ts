/** Holds back the work for pods about which the local copy cannot decide, until the API answers. */
import type { Log } from '../../../base/logging/log.ts';
import { newestSandbox, type ObservedPod } from '../plan/observed.ts';
import type { LocalCopy } from './local-copy.ts';
import { startAnnotation, whyPodWaits } from './start-rule.ts';

/** `trivet status` names at most this many pods. The log names all. */
const maxNamed = 5;

export class HeldPods {
  readonly #copy: LocalCopy;
  readonly #log: Log;
  /** The name and the reason, by UID. Null for a pod that the copy does not know. */
  readonly #held = new Map<string, string | null>();

  /** @param onRelease called with the UID of each held pod when the API answers */
  constructor(copy: LocalCopy, log: Log, onRelease: (uid: string) => void) {
    this.#copy = copy;
    this.#log = log;
    void copy.confirmed.then(() => {
      for (const uid of this.#held.keys()) onRelease(uid);
      this.#held.clear();
    });
  }

  /** A pod that the copy lacks may be newer than the copy. So its containers and files must stay. */
  holdsUnknown(uid: string): boolean {
    if (this.#copy.state !== 'inUse') return false;
    this.#held.set(uid, null);
    return true;
  }

  /** A pod whose sandbox runs has never stopped, so its containers may always restart. */
  holds(seen: ObservedPod): boolean {
    if (this.#copy.state !== 'inUse' || newestSandbox(seen)?.isReady) return false;
    const { uid = '', namespace, name } = seen.pod.metadata ?? {};
    // The pod was removed after the copy was written, for example by a version that keeps no copy.
    if (!seen.hasFiles) return this.holdsUnknown(uid);
    const reason = whyPodWaits(seen.pod, this.#copy.records);
    if (reason === null) return false;
    const pod = `${namespace}/${name}`;
    if (!this.#held.has(uid))
      this.#log.warn({ pod, reason }, 'a pod waits for the quorum, because it may run on another node');
    this.#held.set(uid, `${pod} (${reason})`);
    return true;
  }

  warnings(): readonly string[] {
    const names = [...this.#held.values()].filter((name) => name !== null).sort();
    if (names.length === 0) return [];
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '';
    return [
      `These pods wait for the quorum, because they may have been replaced on another node: ${names.slice(0, maxNamed).join(', ')}${more}. To start such a pod next time, give it the annotation ${startAnnotation}: "true".`,
    ];
  }
}
