/**
 * Plays the node agent in virtual time. The image `crash:N` fails, `far:N` needs the uplink, `slow:N` spends
 * N seconds in its startup probe, `late:N` then needs five more to become ready, and `missing:N` cannot be
 * pulled. Any other works.
 */

import type { ContainerStatus, Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources, splitKey } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { clock } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { explainGate, revisionIn } from '../../../kubernetes/controllers/volumes/handover-gate.ts';
import { isSwitching } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { hasEnded } from '../../problems/application-problems.ts';

export class SimulatedPods {
  hasUplink = true;
  /** These images fail like `crash:N`. */
  readonly broken = new Set<string>();
  /** The claims that have had two writers at once. */
  readonly contested = new Set<string>();
  /** The images of the Jobs' pods that have ended, in their order. */
  readonly runs: string[] = [];
  /** Called when the program of a pod starts, and may write. */
  onStart = async (_image: string): Promise<void> => {};
  readonly #client: ApiClient;
  readonly #startedAt = new Map<string | undefined, number>();
  readonly #written = new Map<string | undefined, string>();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** All pods start again, as after a power cut. */
  restart(): void {
    this.#startedAt.clear();
  }

  async step(pods: readonly Pod[]): Promise<void> {
    const claims = pods
      .filter((pod) => pod.spec?.nodeName && !hasEnded(pod))
      .flatMap((pod) => writtenClaims({ ...pod, kind: 'Pod' }));
    for (const claim of claims.filter((one, index) => claims.indexOf(one) < index)) this.contested.add(claim);
    for (const { metadata = {} } of pods.filter((one) => one.metadata?.deletionTimestamp))
      await perform(this.#client, {
        kind: 'remove',
        ref: { ...resources.pods, namespace: 'default', name: metadata.name ?? '' },
        options: { graceSeconds: 0 },
      });
    for (const pod of pods.filter((one) => !hasEnded(one) && !one.metadata?.deletionTimestamp)) {
      const { uid, name = '' } = pod.metadata ?? {};
      const image = pod.spec?.containers?.[0]?.image ?? '';
      if (!pod.spec?.nodeName && !(await this.#schedule(pod))) continue;
      if (!this.#startedAt.has(uid)) await this.onStart(image);
      this.#startedAt.set(uid, this.#startedAt.get(uid) ?? clock.now());
      const seconds = (clock.now() - (this.#startedAt.get(uid) ?? 0)) / 1000;
      const {
        phase = 'Running',
        ready = false,
        ...more
      } = this.#stateOf(image, seconds, pod.spec?.restartPolicy === 'Never');
      const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False' }];
      const container = { name: 'main', image, imageID: '', restartCount: 0, ready, ...more };
      const status = { phase, conditions, containerStatuses: [container] };
      if (this.#written.get(uid) === JSON.stringify(status)) continue;
      const ref = { ...resources.pods, namespace: 'default', name, subresource: 'status' };
      await this.#client.patch(ref, { kind: 'merge', body: { metadata: { uid }, status } });
      this.#written.set(uid, JSON.stringify(status));
      if (phase === 'Succeeded' || phase === 'Failed') this.runs.push(image);
    }
  }

  /** Heeds the marks of claims, as the scheduler does. */
  async #schedule(pod: Pod): Promise<boolean> {
    const keys = writtenClaims({ ...pod, kind: 'Pod' });
    for (const key of keys) {
      const claim = await this.#client.find({ ...resources.persistentVolumeClaims, ...splitKey(key) });
      if (isSwitching(claim) || explainGate(claim, revisionIn(pod.metadata?.labels))) return false;
    }
    const ref = {
      ...resources.pods,
      namespace: 'default',
      name: pod.metadata?.name ?? '',
      subresource: 'binding',
    };
    const binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: ref.name },
      target: { kind: 'Node', name: 'node-1' },
    };
    await this.#client.post(ref, binding);
    return true;
  }

  #stateOf(image: string, seconds: number, isTask: boolean): Partial<ContainerStatus> & { phase?: string } {
    const [name, tag] = image.split(':');
    const failed = { terminated: { exitCode: 3 } };
    if (name === 'missing')
      return { state: { waiting: { reason: 'ImagePullBackOff', message: 'not found' } } };
    if (name === 'far' && !this.hasUplink)
      return {
        state: {
          waiting: { reason: 'ImagePullBackOff', message: 'dial tcp: connect: network is unreachable' },
        },
      };
    if (seconds < (name === 'slow' || name === 'late' ? Number(tag) : 2))
      return { started: false, state: { running: {} } };
    if (name === 'late' && seconds < Number(tag) + 5) return { started: true, state: { running: {} } };
    if (name === 'crash' || this.broken.has(image))
      return isTask
        ? { phase: 'Failed', state: failed }
        : { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: failed };
    return isTask
      ? { phase: 'Succeeded', state: { terminated: { exitCode: 0 } } }
      : { ready: true, state: { running: {} } };
  }
}
