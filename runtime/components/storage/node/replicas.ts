/** All copies on this node. It is also the driver with which pods open their volumes. */
import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { within } from '../../../base/within.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { Informer } from '../../../kubernetes/client/machinery/informer.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { listVolumeData } from '../../../kubernetes/node/volumes/volume-data.ts';
import { type VolumeDriver, VolumeNotReady } from '../../../kubernetes/node/volumes/volume-driver.ts';
import { copyOn } from '../arbiter.ts';
import { type StorageNode, trashOf } from './copy-actor.ts';
import { CopyFolder, keptOrigin } from './copy-folder.ts';
import { Deletions } from './deletions.ts';
import { explainWait } from './explain-wait.ts';
import { copiesFolder } from './folders.ts';
import { Replica } from './replica.ts';

const unknownMilliseconds = 2_000;
/** After this time, the other copies no longer wait for one whose device hangs. */
const tidyMilliseconds = 5_000;

export class Replicas implements VolumeDriver {
  readonly #node: StorageNode;
  readonly #volumes: Informer;
  readonly #deletions: Deletions;
  readonly #byName = new Map<string, Replica>();
  /** The volumes whose folders are being tidied. They get no replica meanwhile. */
  readonly #tidying = new Set<string>();

  constructor(node: StorageNode, volumes: Informer, client: ApiClient) {
    this.#node = node;
    this.#volumes = volumes;
    this.#deletions = new Deletions(client);
    for (const name of listVolumeData(node.directories.pods, copiesFolder)) this.#find(name);
    volumes.listen(({ old, next }) => {
      if (next !== null) this.#find(next.metadata.name ?? '')?.look();
      else if (old !== null) this.#deletions.see(old);
    });
  }

  all(): readonly Replica[] {
    return [...this.#byName.values()];
  }

  withMinor(minor: number): Replica | undefined {
    return this.all().find(({ actor }) => actor.drbd.minor === minor);
  }

  async open(name: string, holder: string): Promise<string> {
    const { records, clock, signal } = this.#node;
    if (this.#find(name) === undefined) await pause(clock, unknownMilliseconds, signal);
    const replica = this.#find(name);
    if (replica === undefined) throw new VolumeNotReady(explainWait(this.#node, records.known(name)));
    return await replica.open(holder);
  }

  close(name: string, holder: string): void {
    this.#byName.get(name)?.close(holder);
  }

  hasStayedOpen(name: string, holder: string): boolean {
    return this.#byName.get(name)?.hasStayedOpen(holder) ?? false;
  }

  async shutDown(): Promise<void> {
    const { log } = this.#node;
    const note = (error: unknown) =>
      log.info({ error: messageOf(error) }, 'a volume is still in use: the system will release it');
    await Promise.all(this.all().map((replica) => replica.shutDown().catch(note)));
  }

  /** Moves the copies of deleted volumes to the trash, and forgets the copies that have moved away. */
  async tidy(): Promise<void> {
    const { directories } = this.#node;
    if (!this.#volumes.hasSynced()) return;
    const errors: unknown[] = [];
    for (const name of new Set([...listVolumeData(directories.pods, copiesFolder), ...this.#byName.keys()]))
      await within(tidyMilliseconds, this.#tidyCopy(name)).catch((error: unknown) => errors.push(error));
    for (const { metadata } of this.#volumes.lister.all()) this.#find(metadata.name ?? '');
    await this.#deletions.save();
    if (errors.length > 0) throw errors[0];
  }

  /** Two volumes have the same number while the copy of a deleted one remains. The new one waits. */
  #find(name: string): Replica | undefined {
    const minor = this.#byName.has(name) || this.#tidying.has(name) ? null : this.#minorOf(name);
    if (minor !== null && this.withMinor(minor) === undefined)
      this.#byName.set(name, new Replica(this.#node, name, minor));
    return this.#byName.get(name);
  }

  /** Returns null if this node has nothing to do with the volume. */
  #minorOf(name: string): number | null {
    const record = recordOf(this.#node.records.known(name));
    if (record === null) {
      const saved = this.#folderOf(name).read();
      // A kept copy has no device, and another volume may have its number by now.
      return saved === null || saved.origin.startsWith(keptOrigin) ? null : saved.record.minor;
    }
    const isOwn = copyOn(record, this.#node.name) !== undefined || record.writer === this.#node.name;
    return isOwn || this.#folderOf(name).exists() ? record.minor : null;
  }

  #folderOf(name: string): CopyFolder {
    return new CopyFolder(trashOf(this.#node), name);
  }

  async #tidyCopy(name: string): Promise<void> {
    const { records, log } = this.#node;
    const replica = this.#byName.get(name);
    if (replica?.work || this.#tidying.has(name)) return;
    this.#tidying.add(name);
    try {
      if (records.known(name) === null) {
        await this.#tidyUnknown(name, replica).catch((error: unknown) =>
          log.debug({ volume: name, error: messageOf(error) }, 'a copy without a volume stays for now'),
        );
      } else if (replica !== undefined && this.#minorOf(name) !== replica.actor.drbd.minor) {
        await replica.end(() => replica.actor.takeDown());
        this.#byName.delete(name);
      }
    } finally {
      this.#tidying.delete(name);
    }
  }

  /** Without a recorded deletion, the files stay, and `components/volumes` offers them. */
  async #tidyUnknown(name: string, replica: Replica | undefined): Promise<void> {
    if ((await this.#node.records.read(name)) !== null) return;
    if (replica !== undefined) {
      await replica.end(() => replica.actor.release());
      this.#byName.delete(name);
    }
    const folder = this.#folderOf(name);
    const saved = folder.read();
    if (saved === null) return;
    const [, uid = ''] = saved.origin.split('/');
    const deletion = await this.#deletions.find(uid);
    if (this.#node.records.known(name) !== null) return;
    if (deletion !== undefined) {
      const reason = deletion.current.includes(saved.id) ? 'deleted' : 'replaced';
      await folder.discard({ reason, record: `the PersistentVolume ${uid}` });
      replica?.actor.history.reset();
    } else if (!saved.origin.startsWith(keptOrigin))
      await folder.save({ ...saved, origin: keptOrigin + uid });
  }
}
