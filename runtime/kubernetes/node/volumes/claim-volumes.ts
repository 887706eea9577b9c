/**
 * Gives a pod the volumes of its claims. They outlive the pod. A volume of the class `local` is a directory
 * that this node creates. A user's own PersistentVolume names a path of the node, or an NFS export.
 * (pkg/volume/local)
 */

import { HelperError } from '../../../base/helper.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { PersistentVolume, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { snapshotSetOf } from '../../controllers/volumes/copy-marks.ts';
import { localProvisioner, provisionerAnnotation } from '../../controllers/volumes/local-class.ts';
import { replicatedProvisioner } from '../../controllers/volumes/replicated-class.ts';
import { isHeld, restoreIdOf, takeOverAdvice } from '../../controllers/volumes/restore-marks.ts';
import { ConfigError } from '../container/config-error.ts';
import { awaitPredecessors } from './await-predecessors.ts';
import { provideHostPath } from './host-paths.ts';
import { localVolumePath, otherPodsWith, publishVolume } from './kubelet-layout.ts';
import { provideLocalDirectory } from './local-directory.ts';
import { provideNfs } from './nfs-volumes.ts';
import type { ProvidedVolume, VolumeContext } from './volume-context.ts';
import { VolumeDrivers } from './volume-driver.ts';

/** The options of a bind mount. All other options belong to a whole file system. */
const bindOptions = ['ro', 'noexec', 'nosuid', 'nodev', 'noatime', 'nodiratime', 'relatime', 'strictatime'];
const defaultOptions = ['defaults', 'bind', 'rw', 'exec'];

/** @throws ApiError, ConfigError, HelperError */
export async function provideClaim(context: VolumeContext, volume: Volume): Promise<ProvidedVolume> {
  const { ask, paths, warn } = context;
  const found = await findVolume(context, volume);
  const { metadata: { name = '', annotations = {} } = {}, spec = {} } = found;
  if (context.neighbours && context.occasion === 'sandbox' && !volume.persistentVolumeClaim?.readOnly)
    await awaitPredecessors(context.neighbours, paths, found);
  if (spec.csi && context.csi) return await context.csi.provide(context, volume, found);
  if (spec.nfs !== undefined) {
    const readOnly = spec.nfs.readOnly === true || volume.persistentVolumeClaim?.readOnly === true;
    return await provideNfs(context, { ...spec.nfs, name, readOnly, mountOptions: spec.mountOptions ?? [] });
  }
  const wanted = (spec.mountOptions ?? []).flatMap((text) => text.split(','));
  const options = wanted.filter((one) => bindOptions.includes(one));
  const unknown = wanted.filter((one) => !options.includes(one) && !defaultOptions.includes(one));
  if (unknown.length > 0)
    warn(`the mountOptions ${unknown.join(', ')} have no effect. Use only ${bindOptions.join(', ')}`);
  const isReadOnly = volume.persistentVolumeClaim?.readOnly === true || options.includes('ro');
  const below = localVolumePath(name, spec.volumeMode === 'Block');
  if (annotations[provisionerAnnotation] === localProvisioner) {
    const source = await provideLocalDirectory(context, found);
    return await provideDirectory(context, { source, below, options, isReadOnly, isManaged: true });
  }
  if (annotations[provisionerAnnotation] === replicatedProvisioner)
    return await provideFromDriver(context, found, { below, options, isReadOnly, isManaged: true });
  const source = (spec.local ?? spec.hostPath)?.path;
  if (source === undefined)
    throw new ConfigError(
      `this version of Trivet does not support the kind of the PersistentVolume ${name}: use the StorageClass "local", nfs, or a CSI driver`,
    );
  if (spec.volumeMode === 'Block') {
    await requireType(context, source, 'BlockDevice');
    await publishVolume(paths, { source, below }, ask);
    return { kind: 'device', path: source, isReadOnly };
  }
  if (spec.hostPath !== undefined) {
    if (options.some((one) => one !== 'ro'))
      warn('mountOptions have no effect on a hostPath. Use a local volume');
    return { ...(await provideHostPath(spec.hostPath, ask)), isReadOnly };
  }
  await requireType(context, source, 'Directory');
  return await provideDirectory(context, { source, below, options, isReadOnly, isManaged: false });
}

async function findVolume({ api, pod }: VolumeContext, volume: Volume): Promise<PersistentVolume> {
  const { namespace = '', uid } = pod.metadata ?? {};
  const name = volume.persistentVolumeClaim?.claimName ?? `${pod.metadata?.name}-${volume.name}`;
  const claim = await api.find({
    ...resources.persistentVolumeClaims,
    namespace,
    name,
  });
  if (claim === null) throw new ConfigError(`the PVC "${name}" does not exist`);
  if (volume.ephemeral !== undefined && !claim.metadata?.ownerReferences?.some((one) => one.uid === uid))
    throw new ConfigError(
      `the PVC "${name}" was not created for this pod: delete the PVC, or rename the volume`,
    );
  if (restoreIdOf(claim) !== '')
    throw new ConfigError(`the PVC "${name}" is being restored from a backup: see "trivet status"`);
  if (snapshotSetOf(claim) !== '' && !volume.persistentVolumeClaim?.readOnly)
    throw new ConfigError(
      `the PVC "${name}" is a snapshot: set persistentVolumeClaim.readOnly, or use a new PVC with it as the dataSource`,
    );
  const volumeName = claim.spec?.volumeName;
  // If the claim is not bound yet, the agent tries again: the controller binds it within seconds.
  if (!['Bound', 'Lost'].includes(claim.status?.phase ?? '') || !volumeName)
    throw new ConfigError(`the PVC "${name}" is not bound to a volume yet`);
  const ref = { ...resources.persistentVolumes, namespace: '', name: volumeName };
  const found: PersistentVolume = await api.get(ref);
  // A lost claim still names its volume, which an operator may have given to another claim.
  const owner = found.spec?.claimRef;
  if ((owner?.namespace || namespace) !== namespace || (owner?.name || name) !== name)
    throw new ConfigError(
      `the volume of the PVC "${name}" now belongs to another PVC: restore or delete "${name}"`,
    );
  if (isHeld(found))
    throw new ConfigError(
      `the site of the restored backup may still use the volume of the PVC "${name}". ${takeOverAdvice}`,
    );
  return found;
}

/** Refuses a missing path instead of creating it, because its disk may not be mounted yet. */
async function requireType(
  { ask }: VolumeContext,
  source: string,
  type: 'Directory' | 'BlockDevice',
): Promise<void> {
  try {
    await ask({ operation: 'checkHostPath', path: source, type });
  } catch (error) {
    if (!(error instanceof HelperError) || error.cause !== undefined) throw error;
    throw new ConfigError(
      error.code === 'ENOENT'
        ? `the path "${source}" does not exist on this node: create it, or mount its disk`
        : `the path "${source}" must be a directory for volumeMode Filesystem, or a block device for volumeMode Block`,
    );
  }
}

interface LocalDirectory {
  readonly source: string;
  /** The path in the kubelet's layout. */
  readonly below: string;
  readonly options: readonly string[];
  readonly isReadOnly: boolean;
  /** Whether this node has created the directory. */
  readonly isManaged: boolean;
}

async function provideFromDriver(
  context: VolumeContext,
  volume: PersistentVolume,
  use: Omit<LocalDirectory, 'source'>,
): Promise<ProvidedVolume> {
  const { drivers = new VolumeDrivers(), pod, paths, ask } = context;
  const holder = pod.metadata?.uid ?? '';
  const directory = { ...use, source: await drivers.open(volume, holder) };
  try {
    const provided = await provideDirectory(context, directory);
    // This mount keeps the volume open, so it must exist.
    await publishVolume(paths, directory, ask);
    return { ...provided, isRevocable: true };
  } finally {
    drivers.close(volume.metadata?.name ?? '', holder);
  }
}

async function provideDirectory(context: VolumeContext, directory: LocalDirectory): Promise<ProvidedVolume> {
  const { paths, ask, warn } = context;
  const { source, below, options, isReadOnly } = directory;
  const isShared = otherPodsWith(paths, below).length > 0;
  const published = await publishVolume(paths, directory, ask).catch((error: unknown) => {
    if (options.length > 0) throw error;
    warn(`backup tools cannot see it: ${messageOf(error)}`);
    return source;
  });
  if (!isReadOnly) await applyGroup(context, directory, { published, isShared });
  // Prefer the original path, because only that has the mounts below the directory.
  return { kind: 'path', path: options.length > 0 ? published : source, isReadOnly };
}

/**
 * Applies `fsGroup`. Spares the files of running programs, because databases depend on the modes that they
 * set.
 */
async function applyGroup(
  { pod, ask, warn, occasion }: VolumeContext,
  { source, isManaged }: LocalDirectory,
  { published, isShared }: { readonly published: string; readonly isShared: boolean },
): Promise<void> {
  const { fsGroup, fsGroupChangePolicy: policy } = pod.spec?.securityContext ?? {};
  if (fsGroup === undefined || occasion === 'refresh') return;
  const group = Number(fsGroup);
  const onRootMismatch = policy === 'OnRootMismatch' || isShared || occasion !== 'sandbox';
  const changed = isManaged ? source : published;
  await ask({ operation: 'shareWithGroup', path: changed, group, onRootMismatch }).catch((error: unknown) => {
    if (isManaged) throw error;
    // A user's file system may have no owners, as FAT does.
    warn(`fsGroup was not applied: ${messageOf(error)}`);
  });
}
