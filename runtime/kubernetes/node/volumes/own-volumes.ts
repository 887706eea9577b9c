/** Creates the volumes that end with their pod: `emptyDir`, and those whose files come from the API. */

import { messageOf } from '../../../base/message-of.ts';
import type { Pod, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import { memoryLimitOf } from '../container/pod-groups.ts';
import { bytesOf, hugePagesOf } from '../container/resources.ts';
import { allContainersOf } from '../plan/observed.ts';
import { ownVolumePath, publishVolume } from './kubelet-layout.ts';
import { showsObjects } from './source-names.ts';
import type { ProvidedVolume, VolumeContext } from './volume-context.ts';

const forEverybody = 0o777;
const sticky = 0o1000;
const forReaders = 0o755;
/** The maximum size of a volume with secrets. It is in memory, but uses only as much as its files need. */
const secretBytes = 64 * 1024 * 1024;

export async function provideOwnVolume(context: VolumeContext, volume: Volume): Promise<ProvidedVolume> {
  const { paths, ask, warn } = context;
  const path = paths.volume(volume.name);
  const hasFiles = showsObjects(volume);
  if (hasFiles) await ask({ operation: 'makeDirectory', path, mode: forReaders });
  else await provideEmptyDirectory(context, volume, path);
  // Keep secrets in memory, so that they are never written to the disk.
  if (hasSecrets(volume))
    await ask({ operation: 'mountTmpfs', path, sizeBytes: secretBytes, mode: forReaders });
  await publishVolume(paths, { source: path, below: ownVolumePath(volume) }, ask).catch((error: unknown) =>
    warn(`backup tools cannot see it: ${messageOf(error)}`),
  );
  // Volumes whose files come from the API are read-only. Otherwise, a container could put a link into such a
  // volume, and another container's mount would follow the link out of the volume.
  return { kind: hasFiles ? 'files' : 'path', path, isReadOnly: hasFiles };
}

async function provideEmptyDirectory(
  { pod, ask, allocatable }: VolumeContext,
  { emptyDir }: Volume,
  path: string,
): Promise<void> {
  const { medium = '', sizeLimit } = emptyDir ?? {};
  const { spec = { containers: [] } } = pod;
  await ask({
    operation: 'makeDirectory',
    path,
    mode: medium === 'Memory' ? forEverybody | sticky : forEverybody,
  });
  if (medium === 'Memory') {
    const limits = [bytesOf(sizeLimit), memoryLimitOf(spec), bytesOf(allocatable.memory)];
    const sizeBytes = Math.min(...limits.filter((bytes) => bytes > 0));
    await ask({ operation: 'mountTmpfs', path, sizeBytes, mode: forEverybody | sticky });
  } else if (/^HugePages(-\d+[KMG]i)?$/.test(medium)) {
    const pageBytes = pageBytesOf(pod, medium);
    if (pageBytes === null)
      throw new ConfigError(
        `the medium ${medium} needs exactly one matching hugepages-SIZE in the containers' limits`,
      );
    await ask({ operation: 'mountHugePages', path, pageBytes, mode: forEverybody });
  } else if (medium !== '')
    throw new ConfigError(`there is no medium "${medium}": use Memory or HugePages, or leave it out`);
  const group = spec.securityContext?.fsGroup;
  if (group !== undefined)
    await ask({ operation: 'shareWithGroup', path, group: Number(group), onRootMismatch: true });
}

/** Returns null unless exactly one size of huge pages in the limits fits the medium. */
export function pageBytesOf(pod: Pod, medium: string): number | null {
  const [, size] = medium.split('-');
  const all = [{ resources: pod.spec?.resources }, ...allContainersOf(pod)].flatMap(({ resources }) => [
    ...hugePagesOf(resources?.limits).keys(),
  ]);
  const [only = null, other] = new Set(all.filter((bytes) => size === undefined || bytes === bytesOf(size)));
  return other === undefined ? only : null;
}

function hasSecrets({ secret, projected }: Volume): boolean {
  const sources = projected?.sources ?? [];
  return secret !== undefined || sources.some((one) => (one.secret ?? one.serviceAccountToken) !== undefined);
}
