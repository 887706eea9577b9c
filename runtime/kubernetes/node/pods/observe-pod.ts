/**
 * Observes one pod of this node: its object in the API, its containers, and the results of probes and hooks.
 */

import { existsSync } from 'node:fs';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isAskedToRestart } from '../../api/service-commands.ts';
import { isFinishedRun } from '../docker/finished-runs.ts';
import { addressOf, allContainersOf, type ObservedPod } from '../plan/observed.ts';
import type { PodParts } from '../pod-parts.ts';
import { isPublished } from '../volumes/kubelet-layout.ts';
import { showsObjects } from '../volumes/source-names.ts';
import { podPathsOf } from './paths.ts';
import { endByShutdown } from './stop-pods.ts';
import { terminationMessage } from './termination-message.ts';

/** Returns null if the pod exists neither in the API nor in the container engine. */
export async function observePod(parts: PodParts, uid: string): Promise<ObservedPod | null> {
  const { findPod, podEngine, directories, probes, startHooks, problems } = parts;
  const found = await podEngine.observe(uid);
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
