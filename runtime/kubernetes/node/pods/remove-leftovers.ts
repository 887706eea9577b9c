/** Removes the directories of pods that exist neither in the API nor in the container engine. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';
import type { AskHelper } from '../../../base/helper.ts';
import { retireLogs } from '../logs/kept-logs.ts';
import { unpublishPod } from '../volumes/kubelet-layout.ts';
import { type PodDirectories, podPathsOf } from './paths.ts';

/**
 * The form of a UID that the API server makes. Other names are never removed, because the same directory also
 * contains the data of local volumes (`volumes/claim-volumes.ts`).
 */
const uidPattern = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Returns the UIDs of all pods that have a directory on this node. */
export function podsWithFiles({ pods, kubelet }: PodDirectories): readonly string[] {
  return [...namesIn(pods), ...namesIn(path.join(kubelet, 'pods'))].filter((name) => uidPattern.test(name));
}

/** @throws HelperError */
export async function removeLeftovers(
  directories: PodDirectories,
  uid: string,
  ask: AskHelper,
): Promise<void> {
  // The UID can come from the labels of a container that another program has made.
  if (!uidPattern.test(uid)) return;
  const { logs } = directories;
  const paths = podPathsOf(directories, { metadata: { uid } });
  await unpublishPod(paths, ask);
  if (existsSync(paths.directory)) await ask({ operation: 'remove', path: paths.directory, unmount: true });
  for (const name of namesIn(logs)) if (name.endsWith(`_${uid}`)) retireLogs(path.join(logs, name));
}
