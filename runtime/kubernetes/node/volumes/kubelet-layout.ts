/**
 * Shows volumes where the kubelet keeps them: `/var/lib/kubelet/pods/UID/volumes/kubernetes.io~KIND/NAME`.
 * Backup tools such as Velero read and restore them there. These paths are only bind mounts. The data stays
 * in the pods' directory.
 */
import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';
import type { AskHelper } from '../../../base/helper.ts';
import { chmodSync, existsSync, mkdirSync } from '../../../base/host/files.ts';
import type { Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { PodPaths } from '../pods/paths.ts';

const mode = 0o750;
/**
 * Marks a pod's directory as Trivet's. A directory that a real kubelet has left holds data, and must stay.
 */
const mark = 'trivet';

/** Returns the path of a pod's own volume, below the pod's published directory. */
export function ownVolumePath({ name, configMap, secret, projected, downwardAPI }: Volume): string {
  const kinds = { configmap: configMap, secret, projected, 'downward-api': downwardAPI };
  const [kind = 'empty-dir'] = Object.entries(kinds).find(([, source]) => source !== undefined) ?? [];
  return `volumes/kubernetes.io~${kind}/${name}`;
}

/** Like `ownVolumePath`, for a claim. It appears under the name of its PersistentVolume. */
export function localVolumePath(volumeName: string, isDevice: boolean): string {
  return `${isDevice ? 'volumeDevices' : 'volumes'}/kubernetes.io~local-volume/${volumeName}`;
}

/** Creates the pod's directory. Velero's node agent starts only if every running pod has one. */
export async function publishPod({ published }: PodPaths, ask: AskHelper): Promise<void> {
  await ask({ operation: 'makeDirectory', path: path.join(published, mark), mode });
}

/** @returns the path of the new mount */
export async function publishVolume(
  { published }: PodPaths,
  { source, below, options = [] }: { source: string; below: string; options?: readonly string[] },
  ask: AskHelper,
): Promise<string> {
  const target = path.join(published, below);
  await ask({ operation: 'makeDirectory', path: path.dirname(target), mode });
  await ask({ operation: 'bindHostPath', source, target, options: options.join(',') });
  return target;
}

/** Returns the UIDs of the other pods that have this volume. */
export function otherPodsWith({ published }: Pick<PodPaths, 'published'>, below: string): readonly string[] {
  const { dir, base } = path.parse(published);
  return namesIn(dir).filter((uid) => uid !== base && existsSync(path.join(dir, uid, below)));
}

export function isPublished({ published }: PodPaths): boolean {
  return existsSync(path.join(published, mark));
}

export async function unpublishPod(paths: PodPaths, ask: AskHelper): Promise<void> {
  if (isPublished(paths)) await ask({ operation: 'remove', path: paths.published, unmount: true });
}

/** Creates the directories of a kubelet that charts mount with `type: Directory`. */
export function makeKubeletDirectories(kubelet: string): void {
  for (const name of ['.', 'pods', 'seccomp', 'plugins', 'plugins_registry', 'device-plugins']) {
    const directory = path.join(kubelet, name);
    // The agent's umask would lock out containers that do not run as root.
    if (mkdirSync(directory, { recursive: true }) !== undefined)
      chmodSync(directory, name === 'pods' ? 0o750 : 0o755);
  }
}
