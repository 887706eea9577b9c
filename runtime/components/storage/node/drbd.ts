/** Configures the DRBD device of one copy through the helper. Each method can be repeated after a crash. */
import { createHash } from 'node:crypto';
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import type { AskHelper } from '../../../base/helper.ts';
import { rmSync, statSync, writeFileSync } from '../../../base/host/files.ts';
import { sleep } from '../../../base/host/time.ts';
import { type Device, isDetached, readDevice } from '../device.ts';
import { mebibyte } from '../volume-object.ts';

/** Addresses with ports, and the secret that both ends must know. */
export type Link = readonly [local: string, remote: string, secret: string];

// Freezes a writer that has lost both disk and peer. It would otherwise report success for the waiting writes
// that only the failed disk has.
const resourceOptions = '--on-no-data-accessible=suspend-io';

/** A detached disk gets this long to reach the state `Diskless`. */
const detachMilliseconds = 5_000;
const pollMilliseconds = 50;

const diskOptions = [
  // Freezes a writer that loses its peer, and starts the handler.
  '--fencing=resource-and-stonith',
  '--on-io-error=detach',
  // After a writer's crash, at most this many areas of 4 MiB are compared. A write elsewhere first costs
  // a write of the metadata.
  '--al-extents=1237',
  '--c-plan-ahead=10',
  '--c-fill-target=2M',
  '--c-max-rate=200M',
  // A catching-up copy gets this rate even while the application keeps the disk busy.
  '--c-min-rate=4M',
].join(' ');

const linkOptions = [
  '--protocol=C',
  // A silent peer is noticed after 3 + 3 seconds. The time-outs are in tenths of a second.
  '--ping-int=3',
  '--ping-timeout=30',
  '--connect-int=2',
  '--socket-check-timeout=3',
  // A peer whose card needs more than 5 times 6 seconds for a write is left behind.
  '--timeout=60',
  '--ko-count=5',
  // Equal blocks are neither sent nor written again.
  '--csums-alg=sha256',
  '--cram-hmac-alg=sha256',
].join(' ');

/** The bitmap needs one bit for each 4 KiB. */
export function metadataBytes(bytes: number): number {
  return mebibyte * (1 + Math.ceil(bytes / 32_768 / mebibyte));
}

export class Drbd {
  readonly minor: number;
  readonly #ask: AskHelper;
  readonly #resource: string;
  readonly #dataLoop: number;
  readonly #metadataLoop: number;
  /** Lasts until the next boot, as the connection does. */
  readonly #linkFile: string;

  constructor(minor: number, runDirectory: string, ask: AskHelper) {
    this.minor = minor;
    this.#ask = ask;
    this.#resource = `trivet-${minor}`;
    this.#dataLoop = 1000 + 2 * minor;
    this.#metadataLoop = this.#dataLoop + 1;
    this.#linkFile = path.join(runDirectory, `${minor}.link`);
  }

  state(): Device | null {
    return readDevice(readTextIfPresent('/proc/drbd') ?? '', this.minor);
  }

  /** The size that the file system may use. */
  sizeBytes(): number {
    return 512 * Number(readTextIfPresent(`/sys/block/drbd${this.minor}/size`));
  }

  /** The link of the last `connect`; null after `disconnect`. */
  link(): Link | null {
    return JSON.parse(readTextIfPresent(this.#linkFile) || 'null') as Link | null;
  }

  /**
   * @param seed makes a copy that counts as complete and all zeros. Two copies with the same seed need no
   * first synchronization. Null makes a copy that must receive everything.
   */
  async create(directory: string, bytes: number, seed: string | null): Promise<void> {
    await this.growFiles(directory, bytes);
    await this.#changeMetadata('create-md');
    if (seed === null) return;
    await this.attach(directory);
    await this.#setUp(`new-current-uuid ${this.minor} --clear-bitmap`);
    await this.#setUp(`down ${this.#resource}`);
    const generation = createHash('sha256').update(seed).digest('hex').slice(0, 15);
    await this.#changeMetadata(`set-gi ${generation}0:0:0:0:1:1`);
  }

  async growFiles(directory: string, bytes: number): Promise<void> {
    const files = [
      { path: path.join(directory, 'metadata'), sizeBytes: metadataBytes(bytes), loop: this.#metadataLoop },
      { path: path.join(directory, 'data'), sizeBytes: bytes, loop: this.#dataLoop },
    ];
    for (const file of files) await this.#ask({ operation: 'attachFile', ...file });
  }

  async attach(directory: string): Promise<void> {
    await this.growFiles(directory, statSync(path.join(directory, 'data')).size);
    await this.#setUp(`new-resource ${this.#resource} ${resourceOptions}`);
    await this.#setUp(`new-minor ${this.#resource} ${this.minor} 0`);
    await this.#changeMetadata('apply-al');
    const loops = `/dev/loop${this.#dataLoop} /dev/loop${this.#metadataLoop}`;
    await this.#setUp(`attach ${this.minor} ${loops} flexible ${diskOptions}`);
  }

  async connect(link: Link): Promise<void> {
    const [local, remote, secret] = link;
    writeFileSync(this.#linkFile, JSON.stringify(link));
    await this.#setUp(
      `connect ${this.#resource} ${local} ${remote} ${linkOptions} --shared-secret=${secret}`,
    );
  }

  /** Always by force. After a polite goodbye, the writer would go on without asking the arbiter. */
  async disconnect(): Promise<void> {
    const [local, remote] = this.link() ?? [];
    if ((this.state()?.connection ?? 'StandAlone') !== 'StandAlone')
      await this.#setUp(`disconnect ${local} ${remote} --force`);
    rmSync(this.#linkFile, { force: true });
  }

  promote(isForced: boolean): Promise<void> {
    return this.#setUp(`primary ${this.minor}${isForced ? ' --force' : ''}`);
  }

  demote(): Promise<void> {
    return this.#setUp(`secondary ${this.minor}`);
  }

  /** Makes a secondary copy take every block that differs from its peer. */
  invalidate(): Promise<void> {
    return this.#setUp(`invalidate ${this.minor}`);
  }

  invalidateOther(): Promise<void> {
    return this.#setUp(`invalidate-remote ${this.minor}`);
  }

  /** Chooses the disk that serves reads while both are complete. */
  readFrom(disk: 'local' | 'remote'): Promise<void> {
    return this.#setUp(`disk-options ${this.minor} --read-balancing=prefer-${disk}`);
  }

  /** Reads this node's own disk, past DRBD and all caches. */
  async checksums(first: number, count: number): Promise<string> {
    return (await this.#ask({ operation: 'checksumBlocks', loop: this.#dataLoop, first, count })).text ?? '';
  }

  /** The added space is zeros in both files, so it needs no synchronization. */
  resize(hasPeer: boolean): Promise<void> {
    return this.#setUp(`resize ${this.minor} --assume-clean${hasPeer ? '' : ' --assume-peer-has-space'}`);
  }

  /**
   * Ends all waiting reads and writes, and makes later ones fail. The kernel reports success for writes that
   * reached only this disk, so their programs must be dead by now.
   */
  async abort(): Promise<void> {
    await this.disconnect();
    if (!isDetached(this.state()?.disk ?? 'Diskless')) await this.#setUp(`detach ${this.minor} --force`);
    // In the state `Failed`, `resume-io` would still write a new generation.
    // The peer would take that for a split brain.
    for (let left = detachMilliseconds; left > 0 && this.state()?.disk === 'Failed'; left -= pollMilliseconds)
      await sleep(pollMilliseconds);
    if (this.state()?.isFrozen) await this.#setUp(`resume-io ${this.minor}`);
  }

  async remove(): Promise<void> {
    await this.disconnect();
    await this.#setUp(`down ${this.#resource}`);
    for (const loop of [this.#dataLoop, this.#metadataLoop])
      await this.#ask({ operation: 'detachFile', loop });
  }

  async #setUp(words: string): Promise<void> {
    await this.#ask({ operation: 'drbd', input: `drbdsetup ${words}` });
  }

  async #changeMetadata(words: string): Promise<void> {
    const input = `drbdmeta --force - v08 /dev/loop${this.#metadataLoop} flex-external ${words}`;
    await this.#ask({ operation: 'drbd', input });
  }
}
