/**
 * A model of DRBD 8.4 on one machine, with the behaviour that the arbiter relies on or must guard against.
 */
import type { KernelQuestion } from '../../../components/storage/arbiter.ts';
import { type Device, isComplete } from '../../../components/storage/device.ts';

/** The state that survives a power cut. */
export interface Disk {
  /** It has the acknowledged writes up to this number. */
  writes: number;
  /** DRBD's generations. A writer adds one when it begins to write without its peer. */
  lineage: readonly symbol[];
  state: 'Consistent' | 'Outdated' | 'Inconsistent';
  wasPrimary: boolean;
}

export class Kernel {
  readonly disk: Disk;
  /** Two devices connect if their links are equal. */
  link: string | null = null;
  peer: Kernel | null = null;
  isPrimary = false;
  isDetached = false;
  /** The open question. A new connection or its loss makes the answer void. */
  question: { readonly kind: KernelQuestion; readonly promotes?: boolean } | null = null;
  #connection = 'StandAlone';
  #peerDisk = 'DUnknown';
  #hasCrashed: boolean;

  constructor(disk: Disk) {
    this.disk = disk;
    this.#hasCrashed = disk.wasPrimary;
  }

  state(): Device {
    return {
      connection: this.#connection,
      isPrimary: this.isPrimary,
      isPeerPrimary: this.peer?.isPrimary === true,
      disk: this.isDetached ? 'Diskless' : this.disk.state === 'Consistent' ? 'UpToDate' : this.disk.state,
      peerDisk: this.#peerDisk,
      isFrozen: this.isPrimary && this.#peerDisk === 'DUnknown',
      outOfSyncBytes: 0,
    };
  }

  connect(link: string): void {
    this.link = link;
    this.#connection = 'WFConnection';
  }

  disconnect(): void {
    this.losePeer();
    this.#connection = 'StandAlone';
  }

  losePeer(): void {
    for (const side of this.peer === null ? [] : [this, this.peer]) {
      side.peer = null;
      side.#connection = 'WFConnection';
      // A writer asks nobody if it believes that its peer is incomplete anyway.
      if (side.#peerDisk !== 'Inconsistent') side.#peerDisk = 'DUnknown';
      else if (side.isPrimary) side.#newGeneration();
      side.question = side.state().isFrozen ? { kind: 'fence-peer' } : null;
    }
  }

  meet(other: Kernel): void {
    const sides = [this, other];
    if (this.link !== other.link || sides.some((one) => one.#connection !== 'WFConnection' || one.isDetached))
      return;
    const source = this.#chooseSource(other);
    const target = source === this ? other : this;
    const isRefused =
      source === 'neither' || (source === null ? other.isPrimary && this.isPrimary : target.isPrimary);
    for (const side of sides) {
      side.#connection = isRefused ? 'StandAlone' : source === null ? 'Connected' : 'WFBitMap';
      if (isRefused) continue;
      side.peer = side === this ? other : this;
      side.#peerDisk = side.peer.disk.state === 'Inconsistent' ? 'Inconsistent' : 'UpToDate';
      side.question = side === source ? { kind: 'before-resync-source' } : null;
      if (side.disk.state !== 'Inconsistent')
        side.disk.state = source && side === target ? 'Outdated' : 'Consistent';
    }
  }

  answer(isPermitted: boolean): void {
    const { question, peer } = this;
    this.question = null;
    const isSource = question?.kind === 'before-resync-source';
    if (isSource && !isPermitted) this.disconnect();
    else if (isSource && peer !== null) {
      [this.#connection, peer.#connection] = ['SyncSource', 'SyncTarget'];
      this.#peerDisk = 'Inconsistent';
      Object.assign(peer.disk, { state: 'Inconsistent', writes: -1 });
    } else if (isPermitted) {
      this.#peerDisk = 'Outdated';
      if (question?.promotes) this.promote(false);
      else this.#newGeneration();
    }
  }

  /** The target finishes first, and the source learns of it later. */
  synchronize(): void {
    const { peer, disk } = this;
    if (this.#connection !== 'SyncSource' || peer === null || peer.isDetached || this.isDetached) return;
    if (peer.#connection === 'SyncTarget') {
      Object.assign(peer.disk, { ...disk, wasPrimary: false });
      peer.#connection = 'Connected';
      peer.#hasCrashed = false;
      return;
    }
    this.#connection = 'Connected';
    this.#peerDisk = 'UpToDate';
    this.#hasCrashed = false;
    disk.wasPrimary = this.isPrimary;
  }

  promote(isForced: boolean): void {
    if (isForced) this.disk.state = 'Consistent';
    if (this.peer?.isPrimary || !isComplete(this.state().disk)) return;
    if (this.#peerDisk === 'DUnknown') {
      this.question = { kind: 'fence-peer', promotes: true };
      return;
    }
    this.isPrimary = true;
    this.disk.wasPrimary = true;
    if (this.peer === null || this.peer.isDetached) this.#newGeneration();
  }

  demote(): void {
    this.isPrimary = false;
    this.disk.wasPrimary = this.#hasCrashed;
  }

  /** The other disk serves alone, without a question. */
  failDisk(): void {
    this.isDetached = true;
    if (this.peer === null) return;
    this.peer.#peerDisk = 'Diskless';
    if (this.peer.disk.state === 'Consistent') this.peer.#newGeneration();
  }

  /** The complete disks that a write would reach now. */
  targets(): readonly Disk[] {
    if (!this.isPrimary || this.state().isFrozen) return [];
    return [this, this.peer].flatMap((side) => (side && isComplete(side.state().disk) ? side.disk : []));
  }

  #newGeneration(): void {
    if (!this.isDetached) this.disk.lineage = [...this.disk.lineage, Symbol()];
  }

  /** Returns null if the disks are equal. */
  #chooseSource(other: Kernel): Kernel | 'neither' | null {
    const sides = [this, other];
    const whole = sides.filter(({ disk }) => disk.state !== 'Inconsistent');
    if (whole.length < 2) return whole[0] ?? 'neither';
    const covering = sides.filter(({ disk }) =>
      sides.every((side) => side.disk.lineage.every((generation) => disk.lineage.includes(generation))),
    );
    if (covering.length < 2) return covering[0] ?? 'neither';
    const crashed = sides.find((side) => side.#hasCrashed);
    return crashed === undefined ? null : (sides.find(({ isPrimary }) => isPrimary) ?? crashed);
  }
}
