/**
 * A file system in memory that behaves like ext4 in a power cut. Changes of names reach the disk in order,
 * and any sync commits them all. The content of a file is safe only after its own sync, or after 30 s.
 */
import path from 'node:path';
import { systemError } from './system-error.ts';

interface Unsynced {
  readonly at: number;
  readonly undo: () => void;
}

const writeBackMilliseconds = 30_000;
const zeros = Buffer.alloc(2 ** 20);

export class Inode {
  /** Null for a file. */
  readonly entries: Map<string, Inode> | null;
  /** May be shorter than `size`. The rest are zeros. */
  bytes: Buffer = zeros.subarray(0, 0);
  /** For the directory of a volume, the size of its files. */
  size = 0;
  modifiedAt = 0;
  /** The device that is mounted here. */
  device = 0;
  /** Gives the content of a file of the kernel. */
  generate: (() => string) | null = null;

  constructor(kind: 'file' | 'directory') {
    this.entries = kind === 'file' ? null : new Map();
  }

  read(offset = 0, length = this.size): Buffer {
    if (this.generate !== null) return Buffer.from(this.generate());
    const part = Buffer.alloc(Math.max(0, Math.min(length, this.size - offset)));
    part.set(this.bytes.subarray(offset, offset + part.length));
    return part;
  }
}

export class Disk {
  readonly sizeBytes = 16e9;
  /** While it is full, no file can grow. */
  isFull = false;
  readonly #root = new Inode('directory');
  /** The changes that a power cut may undo. The root has those of all names. */
  readonly #unsynced = new Map<Inode, Unsynced[]>();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  find(file: string): Inode | undefined {
    let inode: Inode | undefined = this.#root;
    for (const name of file.split('/')) if (name !== '') inode = inode?.entries?.get(name);
    return inode;
  }

  /** The system takes a fifth. Of all other files, only the volumes are large enough to count. */
  freeBytes(): number {
    const bytesIn = ({ size, entries }: Inode): number =>
      [...(entries?.values() ?? [])].reduce((sum, one) => sum + bytesIn(one), size);
    const volumes = this.find('/var/lib/trivet/pods');
    return Math.max(0, 0.8 * this.sizeBytes - (volumes ? bytesIn(volumes) : 0));
  }

  get(file: string): Inode {
    const inode = this.find(file);
    if (inode === undefined) throw systemError('ENOENT', file);
    return inode;
  }

  /** Changes names in one atomic step. A name without an inode is removed. */
  link(...changes: readonly (readonly [file: string, inode?: Inode])[]): void {
    const steps = changes.map(([file, next]) => {
      const [{ entries }, name] = [this.get(path.dirname(file)), path.basename(file)];
      if (entries === null) throw systemError('ENOTDIR', file);
      const set = (inode?: Inode) => (inode ? entries.set(name, inode) : entries.delete(name));
      return { set, next, before: entries.get(name) };
    });
    for (const { set, next } of steps) set(next);
    this.#remember(this.#root, () => steps.map(({ set, before }) => set(before)));
  }

  /** Returns the first directory that was missing. */
  makeDirectories(directory: string): string | undefined {
    if (this.find(directory) !== undefined) return undefined;
    const first = this.makeDirectories(path.dirname(directory));
    this.link([directory, new Inode('directory')]);
    return first ?? directory;
  }

  /** Creates a file of the system image or the kernel. */
  provide(file: string, content: string | (() => string)): void {
    this.makeDirectories(path.dirname(file));
    const generate = typeof content === 'string' ? () => content : content;
    this.link([file, Object.assign(new Inode('file'), { generate })]);
  }

  write(inode: Inode, data: Uint8Array, offset: number): void {
    const { size } = inode;
    const end = offset + data.length;
    const isHole = offset >= inode.bytes.length && zeros.subarray(0, data.length).equals(data);
    if (!isHole && end > inode.bytes.length) inode.bytes = Buffer.concat([inode.bytes], 2 * end);
    const before = isHole ? null : Buffer.from(inode.bytes.subarray(offset, end));
    if (!isHole) inode.bytes.set(data, offset);
    inode.size = Math.max(size, end);
    this.#remember(inode, () => {
      before?.copy(inode.bytes, offset);
      inode.size = size;
    });
  }

  replace(inode: Inode, content: Buffer): void {
    const { bytes, size } = inode;
    Object.assign(inode, { bytes: content, size: content.length });
    this.#remember(inode, () => Object.assign(inode, { bytes, size }));
  }

  sync(inode = this.#root): void {
    this.#unsynced.delete(inode);
    this.#unsynced.delete(this.#root);
  }

  syncAll(): void {
    this.#unsynced.clear();
  }

  /** Undoes a random number of the latest changes of each file, and of the names. */
  losePower(random: () => number): void {
    for (const changes of this.#unsynced.values()) {
      const recent = changes.filter(({ at }) => this.#now() - at < writeBackMilliseconds);
      for (const { undo } of recent.slice(Math.floor(random() * (recent.length + 1))).reverse()) undo();
    }
    this.syncAll();
  }

  #remember(inode: Inode, undo: () => void): void {
    inode.modifiedAt = this.#now();
    const changes = this.#unsynced.get(inode) ?? [];
    changes.push({ at: inode.modifiedAt, undo });
    this.#unsynced.set(inode, changes);
  }
}
