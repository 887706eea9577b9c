/** Looks after the volumes on this node's disks, one task at a time, and answers other nodes about them. */

import { randomFraction } from '../../../base/host/random.ts';
import type { Informer } from '../../../kubernetes/client/machinery/informer.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { awaitsKey } from '../../../machine/disks/disk-orders.ts';
import { diskPaths } from '../../../machine/disks/disk-paths.ts';
import { diskCalls } from './calls.ts';
import { allVolumes, type DiskNode } from './disk-node.ts';
import { claimTitle, type Entry, listEntries } from './entries.ts';
import { followEntry } from './follow-entries.ts';
import { isNeeded } from './plan-entry.ts';
import { generationOf, rankOf } from './rank.ts';
import { describeStored, eraseStored, reviveStored } from './stored-volumes.ts';

/** Disks come and go without an event of the API. */
const lookMilliseconds = 10_000;
const maxNamed = 3;

export class DiskKeeper {
  readonly #node: () => DiskNode;
  readonly #isReady: () => boolean;
  /** Opened when the node has its first volume. */
  #volumes: Informer | null = null;
  #dueMilliseconds = 0;
  #work: Promise<unknown> = Promise.resolve();
  #clusterUid: string | null = null;
  #firstRevision: number | null = null;
  #found: readonly Entry[] = [];

  /** @param isReady whether the node has mounted its disks */
  constructor(node: () => DiskNode, isReady: () => boolean) {
    this.#node = node;
    this.#isReady = isReady;
  }

  readonly calls = diskCalls.serve({
    'volumes.look': () => this.#look().then(() => ({ isLocked: awaitsKey(diskPaths) })),
    'volumes.has': async ({ name, copy }) =>
      listEntries(this.#ready().podsDirectory).some(
        (one) => one.name === name && (one.copy?.id ?? null) === copy,
      ),
    'volumes.stored': () => describeStored(this.#node()),
    'volumes.revive': ({ id }) => this.#alone(() => reviveStored(this.#node(), id)),
    'volumes.erase': ({ ids, record }) => this.#alone(() => eraseStored(this.#node(), ids, record)),
  });

  /** Call this every few seconds. */
  async lookIfDue(): Promise<void> {
    const { clock, members } = this.#node();
    if (!this.#isReady() || members === null || clock.now() < this.#dueMilliseconds) return;
    if (this.#volumes !== null) this.#dueMilliseconds = clock.now() + lookMilliseconds;
    await this.#look();
  }

  warnings(): readonly string[] {
    const names = this.#found.map(({ label, name }) => claimTitle(label?.volume.claim) || name);
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '';
    const sentence = `This node has data that no PVC uses. It is from ${names.slice(0, maxNamed).join(', ')}${more}. To bring it back or erase it, see "trivet volumes".`;
    return names.length === 0 ? [] : [sentence];
  }

  #look(): Promise<void> {
    return this.#alone(async () => {
      const node = this.#ready();
      const { name, clusterName, client } = node;
      const entries = listEntries(node.podsDirectory);
      this.#found = this.#found.filter(({ path }) => entries.some((entry) => entry.path === path));
      if (entries.length === 0) return;
      const system = { ...resources.namespaces, namespace: '', name: 'kube-system' };
      this.#clusterUid ??= (await client.get(system)).metadata.uid ?? '';
      this.#firstRevision ??= Number((await client.list(allVolumes)).resourceVersion);
      const { lister } = await this.#informer(node);
      const ranks = [...entries.map(({ label }) => label), ...lister.all().map(rankOf)];
      const generation = generationOf(this.#clusterUid, ranks);
      const here = {
        node: name,
        clusterName,
        lineage: this.#clusterUid,
        generation,
        revision: this.#firstRevision,
      };
      const failures: unknown[] = [];
      for (const entry of entries)
        await followEntry(node, here, entry, lister.byKey(entry.name)).catch((error) => failures.push(error));
      const isSettled = ({ label }: Entry) => label?.state !== 'claimed' || label.clusterName !== clusterName;
      this.#found = entries.filter((entry) => isSettled(entry) && !isNeeded(entry, lister.all(), name));
      if (failures.length > 0) throw failures[0];
    });
  }

  async #informer({ client, clock, log, signal }: DiskNode): Promise<Informer> {
    if (this.#volumes === null) {
      this.#volumes = openInformers({ client, clock, random: randomFraction, log, signal }).of(
        resources.persistentVolumes,
      );
      this.#volumes.listen(() => {
        this.#dueMilliseconds = 0;
      });
    }
    await this.#volumes.synced;
    return this.#volumes;
  }

  #ready(): DiskNode {
    const node = this.#node();
    if (!this.#isReady()) throw new Error(`${node.name} has not mounted its disks yet.`);
    return node;
  }

  #alone<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#work.then(task);
    this.#work = result.catch(() => {});
    return result;
  }
}
