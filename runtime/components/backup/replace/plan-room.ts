/** Decides the size and the disk of a new volume, or says why there is no room. Pure. */

import { megabytes } from '../../../cluster/backup/manifest.ts';
import { growsByItself } from '../../../kubernetes/api/objects/class-marks.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { bytesOf, claimSpecOf, volumeSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { limitAnnotation } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { DiskRoom } from '../calls.ts';
import type { Content } from '../restore/plan-size.ts';
import { isReplicating, sizeFor } from '../restore/plan-size.ts';
import type { BoundClaim } from './plan-switch.ts';
import type { Item } from './replacement.ts';

/** The space on one disk of the cluster. Plans subtract what they take. */
export interface Room extends Omit<DiskRoom, 'bytes'> {
  readonly node: string;
  /** Whether the node can keep copies of replicated volumes. */
  readonly replicates: boolean;
  bytes: number;
}

export interface VolumeWish {
  readonly storageClass: ApiObject;
  readonly content: Content;
  /** Whether the files come from a volume with a file system of its own. */
  readonly wasReplicated: boolean;
  readonly node: string;
  readonly disk: string | undefined;
  /** Used if it has room, and no disk is named. */
  readonly preferredDisk?: string | undefined;
}

export function hasLimit(volume: ApiObject): boolean {
  return recordOf(volume) !== null || annotationOf(volume, limitAnnotation) === 'enforced';
}

/** Returns a clause if the volume cannot be made. */
export function planItem(
  { claim, volume }: BoundClaim,
  wish: VolumeWish,
  rooms: readonly Room[],
): Item | string {
  const { storageClass, content, node } = wish;
  const isReplicated = isReplicating(storageClass);
  const isLimited = isReplicated || hasLimit(volume);
  const [requested = '0', capacity = '0'] = [
    claimSpecOf(claim).resources?.requests?.storage,
    volumeSpecOf(volume).capacity?.storage,
  ];
  // A replicated volume rounds its size up, while a local one may have had a larger claim before.
  const present = recordOf(volume) === null && bytesOf(capacity) > bytesOf(requested) ? capacity : requested;
  // The files of a grown volume may not fit into a file system of the requested size.
  const isUnproven = !wish.wasReplicated || growsByItself(claim) || bytesOf(capacity) > bytesOf(requested);
  const size = isLimited ? sizeFor(present, content, isReplicated && isUnproven) : present;
  const room = isReplicated
    ? takeForCopies(rooms, wish, bytesOf(size), recordOf(volume)?.copies.length ?? 1)
    : takeForDirectory(rooms, wish);
  if (typeof room === 'string') return room;
  const { namespace = '', name = '' } = claim.metadata;
  const names = {
    namespace,
    name,
    oldVolume: volume.metadata.name ?? '',
    storageClass: storageClass.metadata.name ?? '',
  };
  return { ...names, size, hasLimit: isLimited, node, disk: isReplicated ? null : room.disk, source: null };
}

function takeForDirectory(
  rooms: readonly Room[],
  { node, disk, preferredDisk, content }: VolumeWish,
): Room | string {
  const own = rooms.filter((room) => room.node === node);
  const on = (name: string | undefined) => own.filter((room) => room.disk === name);
  if (disk !== undefined && on(disk).length === 0)
    return `${node} has no disk "${disk}" for volumes: use ${own.map((room) => room.disk).join(' or ')}.`;
  const usual = disk === undefined ? own.filter(({ isUsual }) => isUsual) : [];
  return (
    take(on(disk ?? preferredDisk), content.bytes) ?? take(usual, content.bytes) ?? lacks(node, content.bytes)
  );
}

function takeForCopies(
  rooms: readonly Room[],
  { node, disk }: VolumeWish,
  bytes: number,
  minCopies: number,
): Room | string {
  if (disk !== undefined)
    return 'each copy of a replicated volume goes to the emptiest disk of its node: leave out --to-disk.';
  const able = rooms.filter(({ isUsual, replicates }) => isUsual && replicates);
  const { own = [], others = [] } = Object.groupBy(able, (room) => (room.node === node ? 'own' : 'others'));
  if (own.length === 0) return `${node} cannot keep a replicated copy: "trivet addons" says why.`;
  if (take(others, bytes) === undefined && minCopies > 1)
    return `no other node has room for a second copy of ${megabytes(bytes)}: free some space, or add a disk.`;
  return take(own, bytes) ?? lacks(node, bytes);
}

/** Takes the bytes from the emptiest room, if they fit. */
export function take(rooms: readonly Room[], bytes: number): Room | undefined {
  const [room] = rooms.filter((one) => one.bytes >= bytes).sort((a, b) => b.bytes - a.bytes);
  if (room !== undefined) room.bytes -= bytes;
  return room;
}

function lacks(node: string, bytes: number): string {
  return `${node} has no room for another ${megabytes(bytes)}: free some space, or add a disk.`;
}
