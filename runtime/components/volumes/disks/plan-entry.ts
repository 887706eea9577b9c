/**
 * Decides what a node does with a volume that it has on a disk. No step erases anything
 * (docs/decisions/storage.md). Pure.
 */
import type { ClaimObject, VolumeObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { claimOf, volumeSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { isLocalVolume, isLost, nodeOfVolume } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import type { VolumeLabel } from '../../../kubernetes/node/volumes/volume-labels.ts';
import type { Entry } from './entries.ts';
import { isOpenOffer, outranks } from './rank.ts';

export type Place = Pick<VolumeLabel, 'node' | 'clusterName' | 'lineage' | 'generation' | 'revision'>;

export type EntryStep =
  | { readonly kind: 'none' }
  /** The volume is this node's, so its label follows the PersistentVolume. */
  | { readonly kind: 'label'; readonly volume: VolumeObject }
  /** From now on, only an operator gives the files to a claim. */
  | { readonly kind: 'mark'; readonly label: VolumeLabel }
  /** The volume becomes this node's, unless the node `from` has it too. */
  | { readonly kind: 'take'; readonly volume: VolumeObject; readonly from: string }
  /** The node `from` has offered an older clone of these files. */
  | {
      readonly kind: 'replaceOffer';
      readonly volume: VolumeObject;
      readonly from: string;
      readonly label: VolumeLabel;
    }
  /** The files are reserved for their claim, unless that has others. */
  | { readonly kind: 'offer'; readonly label: VolumeLabel };

const none = { kind: 'none' } as const;

/** @param volume the PersistentVolume with the entry's name */
export function planEntry(entry: Entry, volume: VolumeObject | null, here: Place): EntryStep {
  const { label, folder, copy } = entry;
  const mark = (state: VolumeLabel['state']): EntryStep =>
    label === null || label.state === state ? none : { kind: 'mark', label: { ...label, state } };
  if (entry.isHidden) return mark('superseded');
  if (folder === 'replicas' && copy === null) return none;
  if (volume === null) {
    // The disk of another cluster keeps its labels, because it may go back there.
    if (label?.state !== 'claimed' || label.clusterName !== here.clusterName) return none;
    return label.lineage === here.lineage ? mark('released') : { kind: 'offer', label };
  }
  const from = holderOf(entry, volume);
  if (from === here.node) return { kind: 'label', volume };
  if (from === '') return mark('superseded');
  // The id of a replicated copy tells by itself whether the record still wants these files.
  if (copy !== null) return { kind: 'take', volume, from };
  const isInherited =
    label?.state === 'claimed' && label.clusterName === here.clusterName && label.lineage !== here.lineage;
  if (isInherited && isOpenOffer(volume) && outranks(label, volume))
    return { kind: 'replaceOffer', volume, from, label };
  const isLatest =
    label === null || (label.state !== 'superseded' && (label.node === from || isLost(volume)));
  return isLatest ? { kind: 'take', volume, from } : mark('superseded');
}

/** Returns the node on which the PersistentVolume expects these files; '' if it does not know them. */
function holderOf({ folder, copy }: Entry, volume: VolumeObject): string {
  if (folder === 'claims') return isLocalVolume(volume) ? nodeOfVolume(volume) : '';
  return recordOf(volume)?.copies.find(({ id }) => id === copy?.id)?.node ?? '';
}

/** Whether a PersistentVolume counts on these files. It may also be one that a user has made for the path. */
export function isNeeded(entry: Entry, volumes: readonly VolumeObject[], node: string): boolean {
  const suffix = `/${entry.folder}/${entry.name}/`;
  return (
    !entry.isHidden &&
    volumes.some((volume) => {
      const { local, hostPath } = volumeSpecOf(volume);
      const record = recordOf(volume);
      if (record === null && !isLocalVolume(volume)) return `${(local ?? hostPath)?.path}/`.includes(suffix);
      const holders = record
        ? [...record.copies, record.retired].map((one) => one?.node)
        : [nodeOfVolume(volume)];
      return volume.metadata.name === entry.name && holders.includes(node);
    })
  );
}

export function stateOf(volume: VolumeObject): VolumeLabel['state'] {
  return claimOf(volume) === null || volume.status?.phase === 'Released' ? 'released' : 'claimed';
}

/** Whether a claim, which may not exist yet, can still get the volume with this name. */
export function isWaiting(claim: ClaimObject | null, volumeName: string): boolean {
  return (
    ['', volumeName].includes(claim?.spec?.volumeName ?? '') &&
    claim?.metadata.deletionTimestamp === undefined &&
    restoreIdOf(claim) === ''
  );
}
