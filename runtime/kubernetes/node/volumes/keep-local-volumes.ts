/**
 * Keeps this node's volumes of the class `local` in step with their PersistentVolumes: reports whether the
 * data is here, follows the size, and moves the directory of a deleted volume to the trash.
 * `components/volumes` looks after the directories that have no PersistentVolume on this node.
 */

import { randomFraction } from '../../../base/host/random.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { annotationOf } from '../../api/objects/object-state.ts';
import type { PersistentVolume } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { type ControllerDependencies, runController } from '../../client/machinery/controller.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { directoryFinalizer } from '../../controllers/volumes/local-class.ts';
import {
  dataAnnotation,
  isLocalVolume,
  isLost,
  limitAnnotation,
  nodeOfVolume,
  withAnnotations,
  withoutDirectoryFinalizer,
} from '../../controllers/volumes/local-state.ts';
import type { NodeContext } from '../context.ts';
import { applyLimit, entryOf, hasHadData } from './local-directory.ts';
import { moveToTrash, type TrashContext } from './trash.ts';
import { findVolumeData, unlinkVolumeData } from './volume-data.ts';
import { factsOf, releaseLabel } from './volume-labels.ts';

export interface LocalVolumesOptions extends TrashContext, Pick<NodeContext, 'api' | 'nodeName'> {
  /** A client that may read and update all PersistentVolumes. */
  readonly volumes: ApiClient;
}

type Volume = ApiObject & PersistentVolume;

/** Directories come and go without an event of the API: by a pod's start, a restore, or with their disk. */
const againMilliseconds = { present: 30_000, absent: 2_000 };

export function keepLocalVolumes(options: LocalVolumesOptions & ControllerDependencies): void {
  const { volumes: client, nodeName, clock, log, signal } = options;
  const informer = openInformers({ client, clock, random: randomFraction, log, signal }).of(
    resources.persistentVolumes,
  );
  const isOwn = (volume: ApiObject) => isLocalVolume(volume) && nodeOfVolume(volume) === nodeName;
  runController<Volume | null, Volume>(
    {
      name: 'local volumes of this node',
      sources: [{ informer, keysOf: (volume) => (isOwn(volume) ? [keyOf(volume)] : []) }],
      observe: (key) => {
        const volume = informer.lister.byKey(key);
        return volume !== null && isOwn(volume) ? volume : null;
      },
      plan: (volume) => (volume === null ? [] : [volume]),
      act: (volume) => keepLocalVolume(options, volume),
      againAfter: (volume) =>
        volume &&
        againMilliseconds[annotationOf(volume, dataAnnotation) === 'present' ? 'present' : 'absent'],
    },
    options,
  );
}

/** @throws ApiError, HelperError */
export async function keepLocalVolume(options: LocalVolumesOptions, volume: Volume): Promise<void> {
  const { volumes, api, nodeName: name, podsDirectory, ask } = options;
  const data = findVolumeData(podsDirectory, entryOf(volume));
  const report = async (changes: Readonly<Record<string, string>>): Promise<void> => {
    if (Object.entries(changes).some(([key, value]) => annotationOf(volume, key) !== value))
      await volumes.update(resources.persistentVolumes, withAnnotations(volume, changes));
  };
  if (data.kind === 'diskMissing') return;
  // A deleted volume keeps its data for as long as it has its claim.
  if (volume.metadata.deletionTimestamp !== undefined && volume.status?.phase !== 'Bound') {
    if (!volume.metadata.finalizers?.includes(directoryFinalizer)) return;
    if (data.kind === 'found') await reclaim(options, volume, data.path);
    else unlinkVolumeData(podsDirectory, entryOf(volume));
    await volumes.update(resources.persistentVolumes, withoutDirectoryFinalizer(volume));
  } else if (data.kind === 'none') {
    if (await hasHadData(api, volume)) await report({ [dataAnnotation]: 'lost' });
  } else {
    // Without a Node, the leader would mark the volume as lost again at once.
    if (isLost(volume) && (await api.find({ ...resources.nodes, namespace: '', name })) === null) return;
    await report({
      [dataAnnotation]: 'present',
      [limitAnnotation]: await applyLimit(ask, volume, data.path),
    });
  }
}

async function reclaim(context: TrashContext, volume: Volume, path: string): Promise<void> {
  if (volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') return releaseLabel(path);
  const decision = { reason: 'deleted', record: `the PersistentVolume ${volume.metadata.uid}` } as const;
  await moveToTrash(context, { path, folder: 'claims', volume: factsOf(volume), decision });
}
