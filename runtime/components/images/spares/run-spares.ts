/**
 * Keeps each pulled image on two machines, and records which namespace has used it. Runs on one node. While
 * nothing changes, it writes each record once a day.
 */

import { isDeepStrictEqual } from 'node:util';
import { repeat } from '../../../base/repeat.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { Term } from '../../component.ts';
import { imageCalls } from '../calls.ts';
import { askNode } from '../peers/fetch-blobs.ts';
import { type ImageSite, memberNames, sharingOf } from '../site.ts';
import { findLoaded, type ImageParts, recordRef, type SiteImage } from '../store/record.ts';
import { expiredRecords, findUses, maxRecords, rankKeepers, type Use } from './plan-spares.ts';

/** Copies are checked again after this time, because a node may have collected its image. */
const checkMilliseconds = 600_000;
const retryMilliseconds = 60_000;
const copies = 2;

/** `unshared`: no node has the layers as blobs, as with the images of the root file system. */
type Obstacle = 'unshared' | 'unanswered';

export class Spares {
  readonly #site: ImageSite;
  /** By the name of the record: the situation in which it was checked, and when to check it again. */
  readonly #checked = new Map<string, { readonly situation: string; readonly dueAt: number }>();

  /** @param site its signal aborts when this node no longer leads */
  constructor(site: ImageSite) {
    this.#site = site;
  }

  async run({ informers }: Term): Promise<void> {
    const [pods, nodes] = [informers.of(resources.pods), informers.of(resources.nodes)];
    await this.#site.catalog.informer.synced;
    const pauses = { minPauseMilliseconds: 5_000, everyMilliseconds: retryMilliseconds };
    const failure = 'the copies of pulled images could not be checked';
    await repeat({ ...this.#site, watches: [pods, nodes], ...pauses, failure }, async () => {
      if (memberNames(this.#site).length < copies) return;
      const architectures = new Map(
        nodes.lister.all().map(({ metadata, status }) => [metadata.name, status?.nodeInfo?.architecture]),
      );
      await this.#round(findUses(pods.lister.all(), (node) => architectures.get(node) ?? ''));
    });
  }

  async #round(uses: ReadonlyMap<string, Use>): Promise<void> {
    const { catalog, members, clock } = this.#site;
    const today = Math.floor(clock.wallNow() / 86_400_000);
    const isOn = sharingOf(this.#site) === 'copies';
    const all = catalog.known().filter(({ pulled }) => pulled);
    const records = new Map(all.map((record) => [recordRef(record).name, record]));
    for (const record of isOn ? expiredRecords(all, uses, today) : all) {
      await catalog.remove(record);
      records.delete(recordRef(record).name);
    }
    for (const key of this.#checked.keys()) if (!isOn || !uses.has(key)) this.#checked.delete(key);
    for (const [key, use] of isOn ? uses : []) {
      const situation = [use.pulled.imageId, memberNames(this.#site).filter(members.isOnline)].join();
      const checked = this.#checked.get(key);
      if (checked?.situation === situation && clock.now() < checked.dueAt) continue;
      if (findLoaded(catalog.known(), use.name) || (!records.has(key) && records.size >= maxRecords))
        continue;
      const record = await this.#secure(use, records.get(key), today);
      if (typeof record !== 'string') records.set(key, record);
      const keepers = typeof record === 'string' ? [] : (record.pulled?.keepers ?? []);
      const isSettled = record === 'unshared' || keepers.filter(members.isOnline).length >= copies;
      this.#checked.set(key, {
        situation,
        dueAt: clock.now() + (isSettled ? checkMilliseconds : retryMilliseconds),
      });
    }
  }

  async #secure(use: Use, before: SiteImage | undefined, usedOnDay: number): Promise<SiteImage | Obstacle> {
    const site = this.#site;
    const isSame = before?.pulled?.imageId === use.pulled.imageId;
    const parts = isSame ? before : await this.#describe(use);
    if (typeof parts === 'string') return parts;
    const [members, earlier] = [memberNames(site), (isSame && before.pulled?.keepers) || []];
    const keepers: string[] = [];
    for (const node of rankKeepers(
      use.name,
      [...use.nodes.toSorted(), ...earlier],
      members.filter(site.members.isOnline),
    )) {
      if (keepers.length === copies) break;
      await imageCalls.send(site, node, 'images.keepSpare', { blobs: parts.blobs }, site.signal).then(
        () => keepers.push(node),
        () => site.signal.throwIfAborted(),
      );
    }
    if (keepers.length === 0) return 'unanswered';
    // One earlier keeper stays, so that machines which restart in turn do not copy the image each time.
    const kept = [...new Set([...keepers, ...earlier.filter((node) => members.includes(node))])];
    const pulled = { ...use.pulled, usedOnDay, keepers: kept.slice(0, copies + 1).sort() };
    const record = { ...parts, name: use.name, pulled };
    if (!isDeepStrictEqual(record, before)) await site.catalog.put(record);
    return record;
  }

  async #describe({ nodes, pulled }: Use): Promise<ImageParts | Obstacle> {
    let obstacle: Obstacle = 'unshared';
    for (const node of nodes) {
      try {
        const parts = await askNode(this.#site, node, 'images.describe', {
          id: pulled.imageId,
        });
        if (parts !== null) return parts;
      } catch {
        obstacle = 'unanswered';
      }
    }
    return obstacle;
  }
}
