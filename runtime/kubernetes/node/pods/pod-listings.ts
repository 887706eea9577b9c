/**
 * Lists a pod's sandboxes and containers, and keeps the lists for a moment. Most rounds of a starting pod
 * only follow its own status writes, or the engine's events about what the round before has done.
 */
import type { ContainerEvent, CriClient } from '../engine/cri-client.ts';
import { type CriMessage, cri } from '../engine/cri-messages.ts';
import { podUidLabel } from './labels.ts';

export interface Listing {
  readonly items: CriMessage<'ListPodSandboxResponse'>['items'];
  readonly containers: CriMessage<'ListContainersResponse'>['containers'];
}

/** The time is short, because the engine may lose an event. */
const keptMilliseconds = 5_000;

export class PodListings {
  readonly #client: Pick<CriClient, 'listPodSandbox' | 'listContainers'>;
  readonly #now: () => number;
  /** By the pod's UID. `listing` is null until the engine has answered. */
  readonly #kept = new Map<string, { readonly askedMilliseconds: number; listing: Listing | null }>();

  /** @param now monotonic milliseconds */
  constructor(client: Pick<CriClient, 'listPodSandbox' | 'listContainers'>, now: () => number) {
    this.#client = client;
    this.#now = now;
  }

  async read(uid: string): Promise<Listing> {
    const filter = { labelSelector: { [podUidLabel]: uid } };
    const { items } = await this.#client.listPodSandbox({ filter });
    const { containers } = await this.#client.listContainers({ filter });
    return { items, containers };
  }

  /** Like `read`, unless a recent listing is kept. Only the pod's own rounds may call it. */
  async recall(uid: string): Promise<Listing> {
    const now = this.#now();
    for (const [one, { askedMilliseconds }] of this.#kept)
      if (now - askedMilliseconds >= keptMilliseconds) this.#kept.delete(one);
    const entry = this.#kept.get(uid) ?? { askedMilliseconds: now, listing: null };
    // The entry is stored first, so that `forget` also drops an answer that is on its way.
    this.#kept.set(uid, entry);
    entry.listing ??= await this.read(uid);
    return entry.listing;
  }

  /** Call it whenever the pod may have changed in the engine. */
  forget(uid: string): void {
    this.#kept.delete(uid);
  }

  /** Whether the event tells of a start that the pod's last round has already seen. */
  knows(uid: string, { containerId, containerEventType: type }: ContainerEvent): boolean {
    const listing = this.#kept.get(uid)?.listing;
    if (!listing || (type !== cri.containerEvent.created && type !== cri.containerEvent.started))
      return false;
    return (
      listing.items.some(({ id, state }) => id === containerId && state === cri.sandboxState.ready) ||
      listing.containers.some(({ id, state }) => id === containerId && state === cri.containerState.running)
    );
  }
}
