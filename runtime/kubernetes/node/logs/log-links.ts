/**
 * Keeps a link to each container's log in `/var/log/containers`. Log collectors such as Fluent Bit read this
 * directory, and take the pod, the namespace and the container from the link's name.
 */
import { chmodSync, existsSync, lstatSync, mkdirSync, readlinkSync, symlinkSync, unlinkSync } from 'node:fs';
import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { logPath, type PodDirectories, podPathsOf } from '../pods/paths.ts';

/** A file name has at most 255 bytes, including `.log`. */
const maxStem = 251;

/** Creates the missing links of a pod. Never throws, because pods must run and end on a full disk too. */
export function linkLogs(directories: PodDirectories, { pod, containers }: ObservedPod, log: Log): void {
  const links = linksDirectory(directories.logs);
  for (const { id, name, restarts } of containers) {
    const stem = `${pod.metadata?.name}_${pod.metadata?.namespace}_${name}-${id}`;
    const link = path.join(links, `${stem.slice(0, maxStem)}.log`);
    const file = path.join(podPathsOf(directories, pod).logs, logPath(name, restarts));
    if (existsSync(link) || !existsSync(file)) continue;
    try {
      // The umask removes permissions that collectors without root rights need.
      if (mkdirSync(links, { recursive: true }) !== undefined) chmodSync(links, 0o755);
      symlinkSync(file, link);
    } catch (error) {
      log.warn({ link, error: messageOf(error) }, 'log collectors cannot find the log of a container');
    }
  }
}

/**
 * Removes the links to removed logs. Do not call this during a rotation, when a log is missing for a moment.
 */
export function removeDeadLinks(logs: string): void {
  const links = linksDirectory(logs);
  for (const link of namesIn(links).map((name) => path.join(links, name))) {
    const isDead = !existsSync(link) && lstatSync(link).isSymbolicLink();
    if (isDead && readlinkSync(link).startsWith(path.join(logs, '/'))) unlinkSync(link);
  }
}

function linksDirectory(logs: string): string {
  return path.join(path.dirname(logs), 'containers');
}
