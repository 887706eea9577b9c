/** Prepares the mounts and block devices of one container. (pkg/kubelet: makeMounts, makeBlockVolumes) */
import { existsSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import { orNull } from '../../../base/or-null.ts';
import type { Container, Pod, VolumeMount } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import { expand, namesIn } from '../container/expansion.ts';
import { type CriDraft, cri } from '../engine/cri-messages.ts';
import { checkHostPath } from './host-paths.ts';
import { failedMount, type ProvidedVolumes } from './pod-volumes.ts';
import { showsObjects } from './source-names.ts';
import type { ProvidedVolume, VolumeContext } from './volume-context.ts';
import { makeDirectories } from './write-files.ts';

export interface MountContext extends Pick<VolumeContext, 'pod' | 'paths' | 'ask'> {
  readonly container: Container;
  readonly volumes: ProvidedVolumes;
  readonly environment: ReadonlyMap<string, string>;
}

type CopyContext = Pick<MountContext, 'container' | 'paths' | 'ask'>;

const propagations: Readonly<Record<string, number>> = {
  HostToContainer: cri.mountPropagation.hostToContainer,
  Bidirectional: cri.mountPropagation.bidirectional,
};
const forReaders = 0o755;

/**
 * Call `releaseMounts` after the container has started, or has failed to start.
 * @throws ConfigError, StartError, HelperError
 */
export async function prepareMounts(context: MountContext): Promise<readonly CriDraft<'Mount'>[]> {
  const { pod, container, paths, volumes, ask } = context;
  const sources = new Map<VolumeMount, string>();
  for (const [index, mount] of (container.volumeMounts ?? []).entries())
    sources.set(mount, await sourceOf(context, mount, paths.part(container.name, index)));
  makeMountPoints(pod, sources, (name) => volumes.get(name)?.kind === 'remote');
  // containerd 1.7 makes only the top mount read-only. So give it a copy of the tree that is read-only
  // already.
  for (const { mount, target } of readOnlyCopies(context)) {
    await clearTarget(context, target);
    await ask({ operation: 'bindHostPath', source: sources.get(mount) ?? '', target, options: 'rro' });
    sources.set(mount, target);
  }
  return [...sources].map(([{ name, mountPath, readOnly, mountPropagation = '' }, hostPath]) => ({
    containerPath: path.resolve('/', mountPath),
    hostPath,
    readonly: readOnly === true || volumes.get(name)?.isReadOnly === true,
    propagation: propagations[mountPropagation] ?? cri.mountPropagation.private,
  }));
}

/**
 * Unmounts the read-only copies. A copy of `/` contains other pods' mounts, and would block their removal.
 */
export async function releaseMounts(context: CopyContext): Promise<void> {
  for (const { target } of readOnlyCopies(context)) await context.ask({ operation: 'unmount', path: target });
}

/** @throws StartError */
export function blockDevices({ container, volumes }: MountContext): readonly CriDraft<'Device'>[] {
  return (container.volumeDevices ?? []).flatMap(({ name, devicePath }) => {
    const { kind, path: hostPath, isReadOnly } = volumes.get(name) as ProvidedVolume;
    if (kind === 'device')
      return [{ containerPath: devicePath, hostPath, permissions: isReadOnly ? 'r' : 'mrw' }];
    throw wrongMode(name, 'Filesystem, but is specified in volumeDevices: list it in volumeMounts');
  });
}

function wrongMode(name: string, mismatch: string): Error {
  return failedMount(name, new ConfigError(`volume ${name} has volumeMode ${mismatch}`));
}

function readOnlyCopies({ container: { name, volumeMounts = [] }, paths }: CopyContext) {
  return volumeMounts
    .map((mount, index) => ({ mount, target: `${paths.part(name, index)}-read-only` }))
    .filter(({ mount }) => (mount.recursiveReadOnly ?? 'Disabled') !== 'Disabled');
}

/** @param target the path at which a `subPath` is mounted */
async function sourceOf(context: MountContext, mount: VolumeMount, target: string): Promise<string> {
  const { volumes, ask } = context;
  const { kind, path: whole } = volumes.get(mount.name) as ProvidedVolume;
  if (kind === 'device')
    throw wrongMode(mount.name, 'Block, but is specified in volumeMounts: list it in volumeDevices');
  if (kind === 'unchecked')
    await checkHostPath({ path: whole }, ask).catch((error: unknown) => {
      throw failedMount(mount.name, error);
    });
  const subPath = subPathOf(context, mount);
  if (path.resolve('/', subPath) === '/') return whole;
  const file = kind === 'files' ? findFile(whole, subPath) : null;
  if (file !== null) return file;
  await clearTarget(context, target);
  if (kind === 'files') {
    // A missing key gives an empty directory. It is outside of the volume, so that the key can still appear.
    await ask({ operation: 'makeDirectory', path: target, mode: forReaders });
    return target;
  }
  // The pod's programs can replace the path by a link at any time. A mount keeps the file that was checked.
  await ask({ operation: 'bindSubPath', volume: whole, subPath, target }).catch((error: unknown) => {
    throw new ConfigError(
      `the subPath "${subPath}" of the volume "${mount.name}" cannot be mounted: ${messageOf(error)}`,
    );
  });
  // Mounts return to the node only through the original path. Such a container is privileged anyway.
  return mount.mountPropagation === 'Bidirectional' ? path.join(whole, subPath) : target;
}

function subPathOf({ environment }: MountContext, { subPath, subPathExpr = '' }: VolumeMount): string {
  for (const name of namesIn(subPathExpr))
    if (!environment.get(name))
      throw new ConfigError(`missing value for ${name} in the subPathExpr "${subPathExpr}": set it in env`);
  const below = subPath || expand(subPathExpr, environment);
  // The API has checked `subPath`, but not the values of variables in `subPathExpr`.
  if (path.isAbsolute(below) || below.split('/').includes('..'))
    throw new ConfigError(`the subPath "${below}" must be a relative path without ".."`);
  return below;
}

/**
 * Resolves the links that `write-files.ts` creates. Returns null if the file is missing or outside of the
 * volume. A container may have added links of its own.
 */
function findFile(whole: string, below: string): string | null {
  const file = orNull(() => realpathSync(path.join(whole, below)));
  return file?.startsWith(`${realpathSync(whole)}/`) ? file : null;
}

/** Removes the mount of the container's previous run, because its source may have been replaced since. */
async function clearTarget({ ask }: MountContext, target: string): Promise<void> {
  await ask({ operation: 'remove', path: target, unmount: true });
  await ask({ operation: 'makeDirectory', path: path.dirname(target), mode: forReaders });
}

/**
 * Creates the mount points for mounts below a ConfigMap, a Secret or a similar volume. The engine cannot
 * create them, because it has already mounted the outer volume read-only. (pkg/volume/util/nested_volumes.go)
 * @param sources for each mount of one container, its source on the node
 */
function makeMountPoints(
  { spec }: Pod,
  sources: ReadonlyMap<VolumeMount, string>,
  isRemote: (volume: string) => boolean,
): void {
  const ofAgent = new Set((spec?.volumes ?? []).filter(showsObjects).map(({ name }) => name));
  const mounts = [...sources]
    .map(([{ name, mountPath }, source]) => ({ name, source, target: path.resolve('/', mountPath) }))
    .toSorted((a, b) => b.target.length - a.target.length);
  for (const inner of mounts) {
    const outer = mounts.find(({ target }) => inner.target.startsWith(`${target}/`));
    if (outer === undefined || !ofAgent.has(outer.name)) continue;
    const below = path.relative(outer.target, inner.target);
    const point = path.join(outer.source, below);
    if (existsSync(point)) continue;
    const isFile = !isRemote(inner.name) && existsSync(inner.source) && !statSync(inner.source).isDirectory();
    makeDirectories(outer.source, isFile ? path.dirname(below) : below);
    if (isFile) writeFileSync(point, '');
  }
}
