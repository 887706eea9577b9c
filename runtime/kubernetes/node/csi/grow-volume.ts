/**
 * Grows a mounted volume after the driver's resizer has grown its storage, and completes the claim's status.
 * (pkg/volume/util/operationexecutor: NodeExpander)
 */

import { timeOf } from '../../../base/clock.ts';
import type { PersistentVolumeClaim } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { holderOf } from '../../controllers/volumes/find-volume.ts';
import { bytesOf } from '../container/resources.ts';
import { readSecret } from './credentials.ts';
import { csiMethods } from './csi-api.ts';
import { type Driver, isFinalError } from './driver.ts';
import type { CsiOptions } from './options.ts';
import { type CsiVolume, capabilityOf } from './plan-volume.ts';

export interface Growth {
  readonly volume: CsiVolume;
  readonly driver: Driver;
  readonly staging: string | null;
  /** The size that this node knows. */
  readonly knownBytes: number;
}

const resizeConditions = ['Resizing', 'FileSystemResizePending', 'ControllerResizeError', 'NodeResizeError'];
const infeasibleCodes = ['invalidArgument', 'outOfRange', 'notFound'];

/** @returns the new size; null if there was nothing to do */
export async function growVolume({ api, clock }: CsiOptions, growth: Growth): Promise<string | null> {
  const { volume, driver, staging } = growth;
  const { namespace = '', name = '' } = holderOf(volume.persistent) ?? {};
  const ref = { ...resources.persistentVolumeClaims, namespace, name };
  let claim = await api.get(ref);
  const reason = whyGrow(claim, growth.knownBytes);
  if (reason === null) return null;
  const { spec } = await api.get({ ...resources.persistentVolumes, namespace: '', name: volume.name });
  const size = String((reason === 'status' ? claim.status?.allocatedResources : spec?.capacity)?.storage);
  const write = async (status: object): Promise<void> => {
    if (reason === 'otherNode') return;
    const body = { metadata: { resourceVersion: claim.metadata.resourceVersion }, status };
    claim = await api.patch({ ...ref, subresource: 'status' }, { kind: 'merge', body });
  };
  const state = (storage: string | null) => reason === 'status' && { allocatedResourceStatuses: { storage } };
  const conditions = claim.status?.conditions ?? [];
  await write({ ...state('NodeResizeInProgress') });
  try {
    await driver.call(csiMethods.expand, {
      volumeId: volume.source.volumeHandle,
      path: driver.pathOf(volume.target),
      range: { requiredBytes: bytesOf(size) },
      stagingPath: staging === null ? '' : driver.pathOf(staging),
      capability: capabilityOf(volume, driver.features),
      secrets: await readSecret(api, spec?.csi?.nodeExpandSecretRef),
    });
  } catch (error) {
    if (!isFinalError(error)) throw error;
    // If the user has asked for another size meanwhile, the resizer takes over only from this state.
    const isReplaced = bytesOf(claim.spec?.resources?.requests?.storage) !== bytesOf(size);
    const old = conditions.find(({ type }) => type === 'NodeResizeError');
    const failure = {
      type: 'NodeResizeError',
      status: 'True',
      lastTransitionTime: old?.lastTransitionTime ?? timeOf(clock.wallNow()),
      message: `failed to expand pvc with ${error.message}`,
    };
    await write({
      ...((isReplaced || infeasibleCodes.includes(error.code)) && state('NodeResizeInfeasible')),
      conditions: [...conditions.filter((one) => one !== old), failure],
    });
    throw error;
  }
  const others = conditions.filter(({ type }) => !resizeConditions.includes(type));
  await write({ ...state(null), capacity: { storage: size }, conditions: others });
  return size;
}

/** Older resizers set only a `condition`. A shared volume grows on each node, also after an `otherNode`. */
function whyGrow({ metadata, spec, status }: PersistentVolumeClaim, knownBytes: number) {
  const state = status?.allocatedResourceStatuses?.storage;
  if (state) return state === 'NodeResizePending' || state === 'NodeResizeInProgress' ? 'status' : null;
  if (status?.conditions?.some(({ type }) => type === 'FileSystemResizePending')) return 'condition';
  if (metadata?.annotations?.['volume.kubernetes.io/node-expansion-not-required'] !== undefined) return null;
  const isShared = spec?.accessModes?.includes('ReadWriteMany');
  return isShared && bytesOf(status?.capacity?.storage) > knownBytes ? 'otherNode' : null;
}
