/** Lists the volumes on this machine's disks. It needs no cluster. */
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { existsSync, lstatSync } from '../../../base/host/files.ts';
import { localVolumePath } from '../../../kubernetes/node/volumes/kubelet-layout.ts';
import { findVolumeData, mountedDisks } from '../../../kubernetes/node/volumes/volume-data.ts';
import { readLabel, type VolumeLabel } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { readCopy } from '../../storage/node/copy-folder.ts';

export interface Entry {
  readonly folder: 'claims' | 'replicas';
  /** The name of its PersistentVolume. */
  readonly name: string;
  readonly path: string;
  /** Null for the data partition. */
  readonly disk: string | null;
  readonly label: VolumeLabel | null;
  /** Null unless it is a complete copy of a replicated volume. */
  readonly copy: ReturnType<typeof readCopy>;
  /** Whether the node uses an entry of the same name on another disk. */
  readonly isHidden: boolean;
}

export function listEntries(podsDirectory: string): readonly Entry[] {
  return mountedDisks(podsDirectory).flatMap(({ disk, top }) =>
    (['claims', 'replicas'] as const).flatMap((folder) =>
      namesIn(path.join(top, folder)).flatMap((name) => {
        const file = path.join(top, folder, name);
        if (!lstatSync(file, { throwIfNoEntry: false })?.isDirectory()) return [];
        const used = findVolumeData(podsDirectory, `${folder}/${name}`);
        const isHidden = used.kind !== 'none' && used.disk !== disk;
        const copy = folder === 'replicas' ? readCopy(file) : null;
        return { folder, name, path: file, disk, label: readLabel(file), copy, isHidden };
      }),
    ),
  );
}

/** Returns `NAMESPACE/PVC`; '' if the claim is unknown. */
export function claimTitle(claim: VolumeLabel['volume']['claim'] | undefined): string {
  return claim ? `${claim.namespace}/${claim.name}` : '';
}

/** A pod or a DRBD device can outlive its objects for a while. */
export function isInUse(kubeletDirectory: string, { name, isHidden }: Entry): boolean {
  if (isHidden) return false;
  const pods = path.join(kubeletDirectory, 'pods');
  const backingFile = (device: string) => readTextIfPresent(`/sys/block/${device}/loop/backing_file`);
  return (
    namesIn(pods).some((uid) => existsSync(path.join(pods, uid, localVolumePath(name, false)))) ||
    namesIn('/sys/block').some((device) => backingFile(device)?.endsWith(`/replicas/${name}/data\n`))
  );
}
