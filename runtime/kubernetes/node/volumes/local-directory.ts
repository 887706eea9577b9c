/** Creates the directory of a volume of the class `local`, only once, and limits its size. */
import path from 'node:path';
import { syncDirectory } from '../../../base/files/durable.ts';
import { type AskHelper, HelperError } from '../../../base/helper.ts';
import { messageOf } from '../../../base/message-of.ts';
import { annotationOf } from '../../api/objects/object-state.ts';
import type { PersistentVolume } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { bytesOf } from '../../controllers/volumes/find-volume.ts';
import {
  dataAnnotation,
  enforceAnnotation,
  explainLoss,
  limitAnnotation,
  nodeOfVolume,
} from '../../controllers/volumes/local-state.ts';
import { ConfigError } from '../container/config-error.ts';
import type { VolumeContext } from './volume-context.ts';
import { findVolumeData, placeVolumeData } from './volume-data.ts';

/** Returns the volume's name for `volume-data.ts`. */
export function entryOf({ metadata }: PersistentVolume): string {
  return `claims/${metadata?.name}`;
}

/** @throws ConfigError if the data is lost or its disk is missing, ApiError, HelperError */
export async function provideLocalDirectory(
  { podsDirectory, api, ask, warn }: Pick<VolumeContext, 'podsDirectory' | 'api' | 'ask' | 'warn'>,
  volume: PersistentVolume,
): Promise<string> {
  const entry = entryOf(volume);
  const isNew = findVolumeData(podsDirectory, entry).kind === 'none';
  if (isNew && (await hasHadData(api, volume))) throw new ConfigError(explainLoss(volume));
  const directory = placeVolumeData(podsDirectory, entry);
  if (isNew) {
    await ask({ operation: 'makeDirectory', path: directory, mode: 0o777 });
    // A power cut must not turn the new volume into a lost one.
    syncDirectory(path.dirname(directory));
  }
  await applyLimit(ask, volume, directory).catch((error: unknown) =>
    warn(`its size is not enforced: ${messageOf(error)}`),
  );
  return directory;
}

/** For a volume without a directory on its node: tells a lost one from a new one. */
export async function hasHadData(api: ApiClient, volume: PersistentVolume): Promise<boolean> {
  const state = annotationOf(volume, dataAnnotation);
  const name = nodeOfVolume(volume);
  if (state !== '' || name === '') return state === 'present' || state === 'lost';
  // The volume has no recorded state. If the Node is younger, another machine had its name then.
  const node = await api.get({ ...resources.nodes, namespace: '', name });
  return String(node.metadata.creationTimestamp) > String(volume.metadata?.creationTimestamp);
}

/**
 * Returns the new value of `limitAnnotation`. A volume that was used without a limit may be larger than its
 * claim, so it gets one only if its owner asks.
 * @throws HelperError
 */
export async function applyLimit(
  ask: AskHelper,
  volume: PersistentVolume,
  directory: string,
): Promise<string> {
  const wish = annotationOf(volume, enforceAnnotation);
  const before = annotationOf(volume, limitAnnotation);
  const isDefault = before === 'enforced' || annotationOf(volume, dataAnnotation) === 'pending';
  if (wish !== 'true' && !isDefault) return (wish !== 'false' && before) || 'none';
  const sizeBytes = Math.min(bytesOf(volume.spec?.capacity?.storage), Number.MAX_SAFE_INTEGER);
  try {
    await ask({ operation: 'limitSize', path: directory, ...(wish !== 'false' && { sizeBytes }) });
  } catch (error) {
    if (!(error instanceof HelperError) || !/^E(OP)?NOTSUP/.test(error.code)) throw error;
    if (wish !== 'false') return 'unsupported';
  }
  return wish === 'false' ? 'none' : 'enforced';
}
