/** Keeps the changed files of Compose services in their containers, also in those that start later. */

import { objectName } from '../../../../runtime/kubernetes/api/compose-names.ts';
import type { Pod } from '../../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ClusterApi } from '../cluster-api.ts';
import { type Container, endContainer, listContainers, mainProcessOf } from './containers.ts';
import { copyIntoRoot, VolumeError } from './copy-into-root.ts';
import type { Copy, ServiceChange } from './plan-changes.ts';

export class SyncedFiles {
  readonly #api: ClusterApi;
  /** The copies since the last release, by the name of the container and then by their targets. */
  readonly #copies = new Map<string, Map<string, Copy>>();
  /** The IDs of the containers that have all of them. */
  readonly #current = new Set<string>();
  /** The pods whose files differ from their images, by their UIDs. */
  readonly #changedPods = new Map<string, Container['pod']>();

  constructor(api: ClusterApi) {
    this.#api = api;
  }

  /** Resolves with false if the service has no running container. Rejects if a file cannot be written. */
  async change({ service, copies, restarts }: ServiceChange): Promise<boolean> {
    const name = objectName(service);
    const all = this.#copies.get(name) ?? new Map<string, Copy>();
    for (const copy of copies) all.set(copy.target, copy);
    this.#copies.set(name, all);
    const own = (await listContainers(this.#api)).filter((one) => one.name === name);
    const running = own.filter((one) =>
      this.#fill(one, this.#current.has(one.id) ? copies : [...all.values()]),
    );
    if (restarts) await Promise.all(running.map(endContainer));
    return running.length > 0;
  }

  /** Fills the containers that have started since the last call. */
  async follow(): Promise<void> {
    if (this.#copies.size === 0) return;
    for (const one of await listContainers(this.#api))
      if (!this.#current.has(one.id)) this.#fill(one, [...(this.#copies.get(one.name)?.values() ?? [])]);
  }

  /**
   * Call this after a release, whose images have the present files. An undone edit gives the same image as
   * before, so the release keeps a pod that may still have the edit. Such a pod is replaced here.
   */
  async forget(): Promise<void> {
    this.#copies.clear();
    this.#current.clear();
    for (const [uid, pod] of this.#changedPods) {
      const { metadata } = (await this.#api.read(pod.path).catch(() => ({}))) as Pod;
      if (metadata?.deletionTimestamp === undefined) await this.#api.deletePod(pod);
      this.#changedPods.delete(uid);
    }
  }

  #fill(container: Container, copies: readonly Copy[]): boolean {
    const pid = mainProcessOf(container);
    if (pid === null) return false;
    this.#current.add(container.id);
    // The files of a removed folder come before the folder.
    let skipped: VolumeError | null = null;
    for (const copy of copies.toSorted((a, b) => b.target.length - a.target.length)) {
      try {
        copyIntoRoot(`/proc/${pid}/root`, copy);
        this.#changedPods.set(container.pod.uid, container.pod);
      } catch (error) {
        if (!(error instanceof VolumeError)) throw error;
        skipped = error;
      }
    }
    if (skipped) throw skipped;
    return true;
  }
}
