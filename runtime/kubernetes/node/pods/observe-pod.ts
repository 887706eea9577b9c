/**
 * Observes one pod of this node: its object in the API, its containers, and the results of probes and hooks.
 */

import { existsSync, fstatSync, readSync } from 'node:fs';
import path from 'node:path';
import { openScoped } from '../../../base/files/scoped-file.ts';
import { orNull } from '../../../base/or-null.ts';
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isAskedToRestart } from '../../api/service-commands.ts';
import { isFinishedRun } from '../docker/finished-runs.ts';
import { textOfLog } from '../logs/log-line.ts';
import { addressOf, allContainersOf, type ObservedContainer, type ObservedPod } from '../plan/observed.ts';
import type { PodParts } from '../pod-parts.ts';
import { isPublished } from '../volumes/kubelet-layout.ts';
import { showsObjects } from '../volumes/source-names.ts';
import { logPath, type PodPaths, podPathsOf } from './paths.ts';
import { endByShutdown } from './stop-pods.ts';

const maxMessage = 4_096;
const maxLogEnd = 2_048;
const maxLogLines = 80;
/**
 * The number of bytes to read from the log. This is more than `maxLogEnd`, because each line of the log
 * also contains a timestamp.
 */
const readLogBytes = 16 * 1024;

/** Returns null if the pod exists neither in the API nor in the container engine. */
export async function observePod(parts: PodParts, uid: string): Promise<ObservedPod | null> {
  const { findPod, podEngine, directories, probes, startHooks, problems } = parts;
  const found = await podEngine.recall(uid);
  const inApi = findPod(uid);
  const sizing = inApi === null ? undefined : parts.sizes.observe(inApi);
  const pod = inApi === null ? found.lostPod : parts.sizes.sized(inApi);
  if (pod === null) return null;
  const { sandboxes } = found;
  const paths = podPathsOf(directories, pod);
  const declared = allContainersOf(pod);
  const hasRules = declared.some(({ restartPolicyRules }) => restartPolicyRules);
  const corrected = found.containers.map((run) => parts.exits.complete(pod, run));
  const containers = (await parts.runs.complete(pod, corrected)).map((run) => {
    const isSuperseded =
      isAskedToRestart(pod, run.id) || (hasRules && existsSync(paths.supersededMark(run.name, run.restarts)));
    const one = isSuperseded ? { ...run, isSuperseded } : run;
    const container = declared.find(({ name }) => name === one.name);
    if (
      one.state === 'running' &&
      one.devices &&
      parts.namedDevices?.isLost(one.devices, pod.metadata?.namespace ?? '')
    )
      return { ...one, hasLostDevice: true };
    if (one.state !== 'exited') return one;
    const mustRestart = isSuperseded || existsSync(paths.restartMark(one.name, one.restarts));
    const ended = { ...one, mustRestart, message: terminationMessage(one, container, paths) };
    return isFinishedRun({ pod, sandboxes }, ended, paths) ? { ...ended, isFinished: true } : ended;
  });
  const hasFiles = existsSync(paths.directory);
  const refused = await parts.admission.decide(pod, hasFiles || sandboxes.length > 0);
  const host = () =>
    addressOf({ pod, sandboxes }, pod.spec?.hostNetwork === true ? parts.hostAddresses() : []);
  for (const { id: containerId, name, restarts, state } of containers) {
    const container = declared.find((one) => one.name === name);
    if (
      state === 'running' &&
      container?.lifecycle?.postStart !== undefined &&
      !pod.metadata?.deletionTimestamp
    )
      startHooks.start(pod, { containerId, container, host: host() }, paths.hookMark(name, restarts));
  }
  const hooks = startHooks.follow(uid, containers);
  // The probes of a container begin after its `postStart` hook has succeeded.
  const probed = containers.filter(({ id }) => !hooks.has(id));
  return {
    pod,
    sizing,
    sandboxes,
    containers,
    hasFiles,
    hasVolumes: isPublished(paths) || paths.volumeDirectories.some((directory) => existsSync(directory)),
    probes: probes.follow(pod, probed, host),
    startHooks: hooks,
    problems: problems.of(pod),
    refreshInMilliseconds: refreshInMilliseconds(parts, pod),
    end: parts.podEnds.of(pod) ?? endByShutdown(directories, pod) ?? refused,
    deadlineInMilliseconds: parts.podEnds.inMilliseconds(pod),
  };
}

function refreshInMilliseconds({ sources, tokens, volumes }: PodParts, pod: Pod): number | null {
  if (!volumes.knows(pod.metadata?.uid ?? '')) return 0;
  if (!(pod.spec?.volumes ?? []).some(showsObjects)) return null;
  return sources.isStale(pod) ? 0 : tokens.renewInMilliseconds(pod.metadata?.uid ?? '');
}

/**
 * Reads the termination message of a container, which says why it ended. With the policy
 * `FallbackToLogsOnError`, a failed container without a message gets the end of its log instead.
 * (pkg/kubelet/kuberuntime: getTerminationMessage) Returns the engine's own message if the container has
 * written none.
 */
function terminationMessage(
  { exitCode, message, name, restarts }: ObservedContainer,
  container: Container | undefined,
  paths: PodPaths,
): string {
  const written = readEnd(paths.terminationMessage(name, restarts), maxMessage);
  if (written !== '') return written;
  if (message !== '' || exitCode === 0 || container?.terminationMessagePolicy !== 'FallbackToLogsOnError')
    return message;
  const log = readEnd(path.join(paths.logs, logPath(name, restarts)), readLogBytes);
  const lines = textOfLog(log).split('\n');
  return Buffer.from(lines.slice(-maxLogLines - 1).join('\n'))
    .subarray(-maxLogEnd)
    .toString();
}

/** Reads the end of a file. Returns '' if there is no such file. */
function readEnd(file: string, bytes: number): string {
  using opened = orNull(() => openScoped(file, 'r'));
  if (opened === null) return '';
  const { size } = fstatSync(opened.descriptor);
  const buffer = Buffer.alloc(Math.min(size, bytes));
  const length = readSync(opened.descriptor, buffer, 0, buffer.length, size - buffer.length);
  return buffer.toString('utf8', 0, length);
}
