/** Lists, revives and erases the volumes of one node that are in the trash, or have no PersistentVolume. */

import { createHash } from 'node:crypto';
import path from 'node:path';
import { makeDirectoryDurably } from '../../../base/files/durable.ts';
import { existsSync } from '../../../base/host/files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { within } from '../../../base/within.ts';
import { minutesLeft } from '../../../kubernetes/node/volumes/empty-trash.ts';
import {
  eraseItem,
  listTrash,
  listUndecided,
  moveToTrash,
  readTrashClock,
  type TrashItem,
} from '../../../kubernetes/node/volumes/trash.ts';
import {
  diskTopOf,
  findVolumeData,
  forgetVolumeData,
  linkVolumeData,
  mountedDisks,
} from '../../../kubernetes/node/volumes/volume-data.ts';
import { type VolumeFacts, writeLabel } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { keptOrigin, readCopy, writeCopy } from '../../storage/node/copy-folder.ts';
import { mebibyte, sizeText } from '../../storage/volume-object.ts';
import type { StoredVolume } from './calls.ts';
import { allVolumes, type DiskNode } from './disk-node.ts';
import { claimTitle, type Entry, listEntries } from './entries.ts';
import { requireUnused } from './follow-entries.ts';
import { isNeeded } from './plan-entry.ts';
import { asReleased, recordOfCopy, volumeOf } from './volume-objects.ts';

interface Stored extends Pick<Entry, 'path' | 'disk' | 'folder'> {
  readonly volume: VolumeFacts | null;
  readonly entry?: Entry;
  readonly item?: TrashItem;
}

const measureMilliseconds = 5_000;

export async function describeStored(node: DiskNode): Promise<readonly StoredVolume[]> {
  const describe = async (one: Stored): Promise<StoredVolume> => {
    const { disk, folder, volume, entry, item } = one;
    const clock = readTrashClock(diskTopOf(node.podsDirectory, one.path));
    return {
      id: storedIdOf(node.name, one.path),
      node: node.name,
      disk,
      volume: entry?.name ?? volume?.name ?? '',
      claim: claimTitle(volume?.claim) || (folder === 'replicas' && readCopy(one.path)?.title) || '',
      isReplicated: folder === 'replicas',
      isReplaced: item?.decision.reason === 'replaced' || entry?.label?.state === 'superseded',
      bytes: item?.bytes ?? (await within(measureMilliseconds, measure(node, one)).catch(() => null)),
      trash: item ? { date: item.date, minutesLeft: minutesLeft(item, clock, node.trashDays) } : null,
    };
  };
  return await Promise.all((await listStored(node)).map(describe));
}

export async function eraseStored(node: DiskNode, ids: readonly string[], record: string): Promise<void> {
  const decision = { reason: 'operator', record } as const;
  const all = await listStored(node);
  for (const id of ids) {
    const { item, path, folder, volume } = requireStored(node, all, id);
    const trashed = item ?? (await moveToTrash(node, { path, folder, volume, decision }));
    if (trashed !== null) await eraseItem(node, { ...trashed, decision });
  }
}

/** Gives the files a `Released` PersistentVolume. If this is interrupted, they are listed as found. */
export async function reviveStored(node: DiskNode, id: string): Promise<VolumeFacts> {
  const { client, podsDirectory, ask, clusterName } = node;
  const stored = requireStored(node, await listStored(node), id);
  const { folder, path: source } = stored;
  const { items: volumes } = await client.list(allVolumes);
  const before = stored.volume ?? (await guessFacts(node, stored));
  const holder = findVolumeData(podsDirectory, `${folder}/${before.name}`);
  // A claim may name its volume. But under its old name, a replicated volume would replace its other copy.
  const keepsName =
    folder === 'claims' &&
    (holder.kind === 'none' || (holder.kind === 'found' && holder.path === source)) &&
    !volumes.some(({ metadata }) => metadata.name === before.name);
  const facts = { ...before, name: keepsName ? before.name : `pvc-${randomUUID()}` };
  const copy = folder === 'replicas' ? aloneCopy(source) : null;
  const record = copy && recordOfCopy(copy, { ...facts, node: node.name, volumes });
  if (copy && record) await writeCopy(source, { id: copy.id, title: copy.title, record, origin: keptOrigin });
  const target = path.join(diskTopOf(podsDirectory, source), folder, facts.name);
  writeLabel(target, { volume: facts, node: node.name, clusterName, lineage: '', state: 'released' });
  if (target !== source) {
    makeDirectoryDurably(path.dirname(target));
    await ask({ operation: 'move', source, target });
    forgetVolumeData(podsDirectory, source);
  }
  linkVolumeData(podsDirectory, `${folder}/${facts.name}`, target);
  await client.create<unknown>(allVolumes, asReleased(volumeOf(facts, node.name, record)));
  return facts;
}

function aloneCopy(directory: string): NonNullable<Entry['copy']> {
  const copy = readCopy(directory);
  if (copy === null) throw new Error('This copy is incomplete. Use another one, or a backup.');
  return {
    ...copy,
    record: { ...copy.record, copies: copy.record.copies.filter(({ id }) => id === copy.id) },
  };
}

async function listStored({ client, podsDirectory, name }: DiskNode): Promise<readonly Stored[]> {
  // The objects are read last, so that a new volume is never mistaken for one without an object.
  const entries = listEntries(podsDirectory);
  const volumes = entries.length === 0 ? [] : (await client.list(allVolumes)).items;
  return [
    ...entries
      .filter((entry) => !isNeeded(entry, volumes, name) && existsSync(entry.path))
      .map((entry) => ({ ...entry, volume: entry.label?.volume ?? null, entry })),
    ...mountedDisks(podsDirectory).flatMap(({ disk, top }) => [
      ...listTrash(top).map((item) => ({ ...item, disk, item })),
      // A pod can write files that look like a copy, so these return as plain files.
      ...listUndecided(top).map((data) => ({ path: data, disk, folder: 'claims', volume: null }) as const),
    ]),
  ];
}

function requireStored(node: DiskNode, all: readonly Stored[], id: string): Stored {
  const stored = all.find((one) => storedIdOf(node.name, one.path) === id);
  if (stored === undefined) throw new Error(`${node.name} no longer has ${id}: see "trivet volumes".`);
  if (stored.entry) requireUnused(node, stored.entry);
  return stored;
}

export function storedIdOf(node: string, dataPath: string): string {
  return createHash('sha256').update(`${node} ${dataPath}`).digest('hex').slice(0, 10);
}

async function measure({ ask }: DiskNode, stored: Stored): Promise<number> {
  return (await ask({ operation: 'measure', path: stored.path })).bytes ?? 0;
}

/** For a volume without a label. */
async function guessFacts(node: DiskNode, stored: Stored): Promise<VolumeFacts> {
  return {
    name: /^pvc-[0-9a-f-]{36}$/.exec(stored.entry?.name ?? '')?.[0] ?? `pvc-${randomUUID()}`,
    claim: null,
    storageClass: stored.folder === 'claims' ? 'local' : 'replicated',
    capacity: sizeText(mebibyte + (await measure(node, stored))),
    accessModes: ['ReadWriteOnce'],
    mountOptions: [],
    reclaimPolicy: 'Retain',
    hasSizeLimit: false,
    mayBeBlank: false,
  };
}
