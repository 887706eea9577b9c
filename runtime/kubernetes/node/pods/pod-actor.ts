/** Carries out single actions from the plan of a pod (`planPod`). */

import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import { resources } from '../../client/object-ref.ts';
import { retireLogs } from '../logs/kept-logs.ts';
import { fullFiles } from '../logs/log-files.ts';
import { addressOf, allContainersOf, type ObservedContainer, type ObservedPod } from '../plan/observed.ts';
import { graceSecondsOf } from '../plan/plan-end.ts';
import type { PodAction } from '../plan/plan-pod.ts';
import type { PodParts } from '../pod-parts.ts';
import { applySize } from '../resize/apply-size.ts';
import { unpublishPod } from '../volumes/kubelet-layout.ts';
import { logPath, type PodPaths, podPathsOf } from './paths.ts';
import { startContainer } from './start-container.ts';
import { startSandbox } from './start-sandbox.ts';

type EndContainer = Extract<PodAction, { readonly kind: 'endContainer' }>;

/**
 * @throws StartError if a container or sandbox cannot be started
 * @throws CriError, ApiError or HelperError if another action fails
 */
export async function actOnPod(parts: PodParts, seen: ObservedPod, action: PodAction): Promise<void> {
  const { engine, api, directories } = parts;
  const { pod } = seen;
  const paths = podPathsOf(directories, pod);
  switch (action.kind) {
    case 'startSandbox':
      return await startSandbox(parts, pod, action.attempt);
    case 'startContainer':
      await parts.policyGate?.(seen, action.sandboxId);
      return await startContainer(parts, seen, action);
    case 'endContainer':
      return endContainer(parts, seen, action);
    case 'applySize':
      return await applySize(parts, seen);
    case 'supersede':
      for (const { name, restarts } of action.runs) writeFileSync(paths.supersededMark(name, restarts), '');
      return;
    case 'refreshVolumes':
      return refresh(parts, seen);
    case 'stopSandbox':
      await parts.stopLimit.take(() => engine.stopPodSandbox({ podSandboxId: action.sandboxId }));
      return;
    case 'removeSandbox':
      await engine.removePodSandbox({ podSandboxId: action.sandboxId });
      removeRuns(
        paths,
        seen.containers.filter(({ sandboxId }) => sandboxId === action.sandboxId),
      );
      return;
    case 'removeContainer':
      await engine.removeContainer({ containerId: action.containerId });
      removeRuns(
        paths,
        seen.containers.filter(({ id }) => id === action.containerId),
      );
      return;
    case 'removeLayer':
      await engine.removeContainer({ containerId: action.containerId });
      return;
    case 'removeVolumes':
      await releaseVolumes(parts, pod, paths);
      return await removeOwnVolumes(parts, paths);
    case 'removeFiles':
      await releaseVolumes(parts, pod, paths);
      await parts.ask({ operation: 'remove', path: paths.directory, unmount: true });
      await removeGroup(parts, pod);
      retireLogs(paths.logs);
      return;
    case 'removeObject': {
      const { uid = '', name = '', namespace = '' } = pod.metadata ?? {};
      const ref = { ...resources.pods, name, namespace };
      await api.remove(ref, { uid, graceSeconds: 0 }).catch(ignoreMissing);
    }
  }
}

async function releaseVolumes(parts: PodParts, pod: Pod, paths: PodPaths): Promise<void> {
  await parts.imageVolumes.release(pod, paths);
  await parts.volumes.release(pod.metadata?.uid ?? '').catch(async (error: unknown) => {
    // The CSI driver may be unable to start until this pod's `emptyDir` no longer fills the disk.
    await removeOwnVolumes(parts, paths);
    throw error;
  });
  await unpublishPod(paths, parts.ask);
}

async function removeOwnVolumes({ ask }: PodParts, { volumeDirectories }: PodPaths): Promise<void> {
  for (const path of volumeDirectories) await ask({ operation: 'remove', path, unmount: true });
}

/**
 * Removes the pod's cgroup. Tries the paths of all QoS classes, because the class is unknown if the pod has
 * disappeared from the API.
 */
async function removeGroup({ ask }: PodParts, { metadata }: Pod): Promise<void> {
  for (const parent of ['/kubepods', '/kubepods/burstable', '/kubepods/besteffort'])
    await ask({ operation: 'removeCgroup', path: `${parent}/pod${metadata?.uid}` });
}

/** Updates the files in a pod's volumes. If a ConfigMap or Secret is missing, its old files stay. */
async function refresh(parts: PodParts, seen: ObservedPod): Promise<void> {
  const { startSources, volumes } = parts;
  const { pod } = seen;
  parts.sources.follow(pod);
  try {
    const sources = await startSources.renew(pod, []);
    await volumes.provide(pod, sources, 'refresh');
  } catch (error) {
    // Mark the files as outdated again. Otherwise, the next plan would not repeat the update.
    parts.sources.expire(pod.metadata?.uid ?? '');
    throw error;
  }
}

/** Removes the logs and the termination messages of runs whose containers were removed. */
function removeRuns(
  { logs, terminationMessage, hookMark, restartMark, supersededMark }: PodPaths,
  runs: readonly ObservedContainer[],
): void {
  for (const { name, restarts } of runs) {
    const log = path.join(logs, logPath(name, restarts));
    for (const file of [log, ...fullFiles(log).map((number) => `${log}.${number}`)])
      rmSync(file, { force: true });
    rmSync(terminationMessage(name, restarts), { force: true });
    rmSync(supersededMark(name, restarts), { force: true });
    rmSync(restartMark(name, restarts), { force: true });
    rmSync(hookMark(name, restarts), { force: true });
  }
}

function endContainer(parts: PodParts, seen: ObservedPod, action: EndContainer): void {
  const { pod } = seen;
  const { containerId, name, cause, mustRestart } = action;
  const run = seen.containers.find(({ id }) => id === containerId);
  // The mark is a file, so that a hung Job does not count as complete if the agent restarts meanwhile.
  if (mustRestart && run !== undefined)
    writeFileSync(podPathsOf(parts.directories, pod).restartMark(name, run.restarts), '');
  const probe = seen.probes.get(containerId)?.started === false ? 'startup' : 'liveness';
  const container = allContainersOf(pod).find((one) => one.name === name) ?? null;
  const messages = {
    podEnds: `Stopping container ${name}`,
    probeFailed: `Container ${name} failed ${probe} probe`,
    hookFailed: `Container ${name} failed its postStart hook`,
    resized: `Container ${name} resize requires restart`,
    allRestart: `Container ${name} ends because of the rule RestartAllContainers`,
    asked: `Container ${name} ends, because its pod is stopped or begins again`,
    deviceLost: `Container ${name} has lost its device`,
    imageChanged: `Container ${name} definition changed`,
  };
  parts.ends.end({
    pod,
    containerId,
    name,
    container,
    host: addressOf(seen, parts.node().hostAddresses),
    graceSeconds: graceSecondsOf(seen, container, action),
    isWholePod: cause === 'podEnds',
    message: `${messages[cause]}${mustRestart && cause !== 'asked' ? ', will be restarted' : ''}`,
  });
}

/**
 * Ignores errors that mean that the pod is already gone. `Conflict` means that a newer pod with another UID
 * has the same name.
 */
function ignoreMissing(error: unknown): void {
  if (!(error instanceof ApiError) || !['NotFound', 'Conflict'].includes(error.reason)) throw error;
}
