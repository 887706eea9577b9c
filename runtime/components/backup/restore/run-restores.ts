/** Carries out the orders to restore claims. Runs on one node. While there are none, it sends no requests. */

import { messageOf } from '../../../base/message-of.ts';
import { repeat, retry } from '../../../base/repeat.ts';
import type { ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf, hasCondition } from '../../../kubernetes/api/objects/object-state.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { selectedNodeAnnotation } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  awaitedNodesAnnotation,
  awaitedNodesOf,
  isSwitching,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { backupCalls } from '../calls.ts';
import { claimRefOf, placedUsersOf, stopPods, volumeRefOf } from '../claims.ts';
import type { LeaderContext } from '../site.ts';
import { followingClaims } from '../site.ts';
import { nodeOf } from '../volumes/plan-volumes.ts';
import { accessRef, type Order, orderObject, orderRef, readOrders } from './orders.ts';
import { placeIfUnused } from './place-claim.ts';

const roundMilliseconds = 2_000;
/** A restored site waits this long for its other machines. */
const joiningMilliseconds = 600_000;
/** By then, the controllers of a restored site have created their pods. */
const podsMilliseconds = 120_000;
/** Shorter failures are usual while the leader changes. */
const lastingMilliseconds = 60_000;

export class Restores {
  readonly #site: LeaderContext;
  readonly #began: number;
  /** By the ID of their order. */
  readonly #running = new Map<string, AbortController>();
  #withoutOrder: readonly string[] = [];
  #failure: { readonly since: number; readonly message: string } | null = null;

  constructor(site: LeaderContext) {
    this.#site = site;
    this.#began = site.clock.now();
  }

  warnings(): readonly string[] {
    if (this.#site.signal.aborted) return [];
    if (this.#failure !== null && this.#site.clock.now() - this.#failure.since >= lastingMilliseconds)
      return [
        `Restores of PVCs cannot continue (${this.#failure.message}). They go on by themselves when you have removed this cause.`,
      ];
    return this.#withoutOrder.map(
      (key) =>
        `The restore of the PVC ${key} was interrupted, so its pods wait. Run "trivet restore --claim ${key}", or remove the PVC’s annotation ${restoreAnnotation} to use it as it is.`,
    );
  }

  async run(): Promise<void> {
    const { informers, clock } = this.#site;
    const claims = informers.of(resources.persistentVolumeClaims);
    const failure = 'the restores of PVCs cannot continue';
    let hasWork = true;
    await repeat({ ...this.#site, ...followingClaims(claims), failure }, async () => {
      const marked = claims.lister.all().filter((claim) => restoreIdOf(claim) || awaitedNodesOf(claim));
      if (!hasWork && marked.length === 0) return undefined;
      hasWork = true;
      const hasOrders = await this.#round(marked).catch((error: unknown) => {
        this.#failure = { since: this.#failure?.since ?? clock.now(), message: messageOf(error) };
        throw error;
      });
      this.#failure = null;
      hasWork = hasOrders || marked.length > 0;
      return roundMilliseconds;
    });
  }

  /** Returns whether there are orders. */
  async #round(marked: readonly ClaimObject[]): Promise<boolean> {
    const { client } = this.#site;
    for (const claim of marked) await this.#releaseForScheduling(claim);
    const orders = await readOrders(client);
    this.#withoutOrder = marked
      .filter(
        (claim) =>
          restoreIdOf(claim) && !isSwitching(claim) && !orders.some(({ id }) => id === restoreIdOf(claim)),
      )
      .map(keyOf);
    for (const order of orders) {
      const { id } = order;
      // The informer may be late, so only the API can say that an order is over.
      const claim = await client.find(claimRefOf(order));
      if (claim === null || restoreIdOf(claim) !== id) {
        this.#running.get(id)?.abort();
        this.#running.delete(id);
        for (const ref of [accessRef(id), orderRef(id)]) await perform(client, { kind: 'remove', ref });
      } else if (!this.#running.has(id) && claim.status?.phase === 'Bound') {
        const ending = new AbortController();
        this.#running.set(id, ending);
        void this.#restore(order, claim, AbortSignal.any([ending.signal, this.#site.signal]));
      } else await this.#placeUnused(order, claim);
    }
    return orders.length > 0;
  }

  async #releaseForScheduling(claim: ClaimObject): Promise<void> {
    const { client, clock } = this.#site;
    if (awaitedNodesOf(claim) === 0) return;
    const ready = this.#site.informers
      .of(resources.nodes)
      .lister.all()
      .filter((node) => hasCondition(node, 'Ready')).length;
    if (ready < awaitedNodesOf(claim) && clock.now() - this.#began < joiningMilliseconds) return;
    await annotate(client, claimRefOf(claim.metadata), { [awaitedNodesAnnotation]: null });
  }

  /** Until a claim is filled, backups lack it. So one that no pod asks for gets a node here. */
  async #placeUnused({ source }: Order, claim: ClaimObject): Promise<void> {
    const isPlaced = claim.spec?.volumeName || annotationOf(claim, selectedNodeAnnotation);
    const isEarly = this.#site.clock.now() - this.#began < podsMilliseconds;
    if (!isPlaced && !isEarly && awaitedNodesOf(claim) === 0) await placeIfUnused(this.#site, claim, source);
  }

  async #restore(first: Order, claim: ClaimObject, signal: AbortSignal): Promise<void> {
    const { client } = this.#site;
    let order = first;
    const note = async (change: Partial<Order>): Promise<void> => {
      order = { ...order, ...change };
      await client.patch(orderRef(order.id), { kind: 'merge', body: orderObject(order) });
    };
    await retry({ ...this.#site, signal, failure: 'a PVC is not restored yet' }, async () => {
      try {
        if (order.mustStopPods)
          await stopPods({ ...this.#site, signal }, await placedUsersOf(this.#site, claim)).then(() =>
            note({ mustStopPods: false }),
          );
        await backupCalls.send(this.#site, await this.#nodeFor(claim), 'backup.fill', order, signal);
        return true;
      } catch (error) {
        if (!signal.aborted) await note({ problem: messageOf(error) }).catch(() => {});
        throw error;
      }
    });
  }

  /** A replicated volume is filled where its pod waits, so that it need not change its writer. */
  async #nodeFor(claim: ClaimObject): Promise<string> {
    const { client, members } = this.#site;
    const volume = await client.get(volumeRefOf(claim));
    const [pod] = recordOf(volume) === null ? [] : await placedUsersOf(this.#site, claim);
    const node = pod?.spec?.nodeName || nodeOf(volume, members.isOnline);
    if (node === undefined) throw new Error('No node has its volume: see "trivet volumes".');
    return node;
  }
}
