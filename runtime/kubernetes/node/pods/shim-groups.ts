/**
 * Decides which pods share a shim of containerd. Sharing saves several megabytes for each pod, but a shim
 * stalls for minutes if dozens of its containers end together. So each shim gets only a few containers.
 */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import { isSidecar } from '../plan/observed.ts';
import { isFinal } from '../plan/phase.ts';
import { podUidLabel } from './labels.ts';

/** Pods with the same value of this annotation share one shim. */
export const groupAnnotation = 'io.containerd.runc.v2.group';
const containersPerShim = 10;

export class ShimGroups {
  readonly #engine: Pick<CriClient, 'listPodSandbox'>;
  readonly #pods: () => readonly Pod[];
  /** By the pod's UID. */
  readonly #groups = new Map<string, string>();
  #isLoaded = false;

  /** @param pods all pods that are assigned to this node */
  constructor(engine: Pick<CriClient, 'listPodSandbox'>, pods: () => readonly Pod[]) {
    this.#engine = engine;
    this.#pods = pods;
  }

  /**
   * Returns the group for a new sandbox of this pod.
   * @throws CriError
   */
  async join(pod: Pod): Promise<string> {
    if (!this.#isLoaded) await this.#load();
    const uid = uidOf(pod);
    const others = this.#pods().filter((one) => uidOf(one) !== uid && !isFinal(one.status?.phase));
    const groups = Map.groupBy(others, (one) => this.#groups.get(uidOf(one)));
    groups.delete(undefined);
    const group = [...groups].find(([, members]) => mayJoin(pod, members))?.[0] ?? crypto.randomUUID();
    this.#groups.set(uid, group);
    return group;
  }

  forget(uid: string): void {
    this.#groups.delete(uid);
  }

  async #load(): Promise<void> {
    for (const { state, labels, annotations } of (await this.#engine.listPodSandbox({})).items) {
      const [uid, group] = [labels[podUidLabel], annotations[groupAnnotation]];
      if (state === cri.sandboxState.ready && uid && group) this.#groups.set(uid, group);
    }
    this.#isLoaded = true;
  }
}

function mayJoin(pod: Pod, members: readonly Pod[]): boolean {
  const containers = [pod, ...members].flatMap(({ spec }) => [
    ...(spec?.containers ?? []),
    ...(spec?.initContainers ?? []).filter(isSidecar),
  ]);
  // A shim exits with its last pod, and a sandbox that joins in that moment would fail.
  const stays = members.some(({ metadata }) => metadata?.deletionTimestamp === undefined);
  return (
    stays && containers.length <= containersPerShim && members.every((one) => isSystem(one) === isSystem(pod))
  );
}

/** The pods of the system have shims of their own, because all pods of a shim die with it. */
function isSystem({ metadata }: Pod): boolean {
  return metadata?.namespace === 'kube-system';
}

function uidOf({ metadata }: Pod): string {
  return metadata?.uid ?? '';
}
