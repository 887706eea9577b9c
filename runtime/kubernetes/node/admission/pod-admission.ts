/**
 * Decides once for each new pod whether this node runs it. Unlike the kubelet, the node does not decide again
 * after a restart: changed labels or larger reserves must not end pods that have run here.
 */
import type { Node, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import type { NodeContext } from '../context.ts';
import type { PodEnd } from '../plan/observed.ts';
import { isFinal } from '../plan/phase.ts';
import { isOutage } from '../status/status-writer.ts';
import { findMisfit } from './fit-pod.ts';
import { refusal, refusePod } from './refuse-pod.ts';

export interface PodAdmissionOptions extends Pick<NodeContext, 'api' | 'nodeName' | 'tell'> {
  /** All pods that are assigned to this node. */
  readonly pods: () => readonly Pod[];
  readonly allowedSysctls: readonly string[];
}

export class PodAdmission {
  readonly #options: PodAdmissionOptions;
  /** By the pod's UID. Null for an admitted pod. */
  readonly #decisions = new Map<string, PodEnd | null>();

  constructor(options: PodAdmissionOptions) {
    this.#options = options;
  }

  /**
   * @param wasHere whether the pod has a sandbox or files on this node
   * @returns the reason for a refusal; null if the pod may run
   */
  async decide(pod: Pod, wasHere: boolean): Promise<PodEnd | null> {
    const { uid = '', deletionTimestamp } = pod.metadata ?? {};
    const known = this.#decisions.get(uid);
    if (known !== undefined) return known;
    const isNew = !wasHere && deletionTimestamp === undefined && !isFinal(pod.status?.phase);
    // Nothing is awaited between the check and its record, so two pods never get the same resources.
    const end = isNew ? this.#check(pod, await this.#readNode()) : null;
    this.#decisions.set(uid, end);
    if (end !== null) this.#options.tell(pod, { type: 'Warning', reason: end.reason, message: end.message });
    return end;
  }

  forget(uid: string): void {
    this.#decisions.delete(uid);
  }

  /** Reads the Node anew, because the scheduler may have acted on a label that was set a moment ago. */
  async #readNode(): Promise<Node | null> {
    const { api, nodeName: name } = this.#options;
    try {
      return (await api.find({ ...resources.nodes, namespace: '', name })) as Node | null;
    } catch (error) {
      if (isOutage(error)) return null;
      throw error;
    }
  }

  #check(pod: Pod, node: Node | null): PodEnd | null {
    const { pods, allowedSysctls } = this.#options;
    const admitted = pods().filter(({ metadata: { uid = '' } = {}, status }) => {
      const isAdmitted = this.#decisions.get(uid) === null || status?.startTime !== undefined;
      return isAdmitted && uid !== pod.metadata?.uid && !isFinal(status?.phase);
    });
    const refused = refusePod(pod, admitted, allowedSysctls);
    if (refused !== null || node === null || pod.status?.startTime !== undefined) return refused;
    // A deleted pod does not count, so that its replacement is not refused again and again while it ends.
    const staying = admitted.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
    const misfit = findMisfit(pod, node, staying);
    return misfit === null ? null : refusal(misfit.reason, misfit.message);
  }
}
