/** Starts a container of a pod, with its image, volumes and variables. */
import { chmodSync, closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Container, Pod } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../apiserver/status.ts';
import { messageOf } from '../../message-of.ts';
import type { PodSurroundings } from '../container/downward-api.ts';
import { environmentOf } from '../container/environment.ts';
import { withDevices } from '../devices/device-grant.ts';
import { CriError } from '../engine/cri-error.ts';
import { addressOf, type ObservedPod, type ObservedSandbox } from '../plan/observed.ts';
import type { PodAction } from '../plan/plan-pod.ts';
import { withClaimVolumes } from '../volumes/claim-volumes.ts';
import { mountSources } from '../volumes/mount-sources.ts';
import { type FileSources, planFiles } from '../volumes/plan-files.ts';
import { provideVolumes } from '../volumes/provide-volumes.ts';
import type { PodActorParts } from './actor-parts.ts';
import { containerConfig } from './container-config.ts';
import { hostsFile } from './hosts-file.ts';
import { placesOf } from './places.ts';
import { StartError } from './start-error.ts';
import { sandboxOnThisMachine } from './start-sandbox.ts';

type StartContainer = Extract<PodAction, { readonly kind: 'startContainer' }>;

/** @throws StartError, CriError, ApiError */
export async function startContainer(
  parts: PodActorParts,
  seen: ObservedPod,
  action: StartContainer,
): Promise<void> {
  const { engine, tell, directories } = parts;
  const { container, sandboxId, restarts, shortRuns } = action;
  const { pod } = seen;
  const places = placesOf(directories, pod);
  const sandbox = seen.sandboxes.find(({ id }) => id === sandboxId) as ObservedSandbox;
  const around = surroundingsOf(parts, pod, sandbox);
  const host = addressOf(seen, around.hostAddresses);
  const read = () => parts.startSources.read(pod, parts.services());
  // Check for missing objects before the pull. Otherwise, each failed start would pull the image again.
  const checkSources = async () => checkConfiguration(pod, container, await read(), around);
  const image = await parts.images.provide(pod, container, checkSources).catch(toStartError);
  parts.sources.follow(pod);
  const sources = await read();
  const prepare = async () => {
    const claimed = await withClaimVolumes(pod, places, parts.api, directories.pods);
    await provideVolumes(claimed.pod, claimed.places, sources, around, parts.ask);
    const environment = environmentOf(pod, container, sources, around);
    writeFileSync(places.hostsFile, hostsFile(pod, sandbox.addresses));
    // The umask has removed permissions, but all users in the container must be able to read this file.
    chmodSync(places.hostsFile, 0o644);
    prepareMessage(places.terminationMessage(container.name, restarts));
    const mounts = await mountSources(claimed.pod, container, claimed.places, environment, parts.ask);
    return containerConfig({
      pod,
      container,
      restarts,
      shortRuns,
      image,
      environment,
      places,
      sources: mounts,
      machine: parts.node().machine,
    });
  };
  const grants = (await parts.grantDevices?.(pod, container)) ?? [];
  await parts.turns.take(async () => {
    const config = await prepare().catch(toStartError);
    const { containerId } = await engine
      .createContainer({
        podSandboxId: sandboxId,
        config: withDevices(config, grants),
        sandboxConfig: sandboxOnThisMachine(pod, sandbox.attempt, places.logs, parts.node().dnsAddress),
      })
      .catch((error: unknown) => {
        throw new StartError('CreateContainerError', messageOf(error));
      });
    const { name } = container;
    tell(pod, { type: 'Normal', reason: 'Created', message: `Created container: ${name}`, container: name });
    try {
      await engine.startContainer({ containerId });
      tell(pod, { type: 'Normal', reason: 'Started', message: `Started container ${name}`, container: name });
      parts.startHooks.start(pod, { containerId, container, host });
    } catch (error) {
      // If the engine cannot start the container, the container counts as ended, with the reason
      // `StartError`, and its restart policy applies. In that case, only write an event. Rethrow all other
      // errors.
      if (!(error instanceof CriError) || error.code === 'unavailable') throw error;
      tell(pod, { type: 'Warning', reason: 'Failed', message: `Error: ${error.message}`, container: name });
    }
  });
}

/** @throws ConfigError if an object or key is missing */
function checkConfiguration(
  pod: Pod,
  container: Container,
  sources: FileSources,
  around: PodSurroundings,
): void {
  for (const volume of pod.spec?.volumes ?? []) planFiles(pod, volume, sources, around);
  environmentOf(pod, container, sources, around);
}

/**
 * Converts an error to a `StartError`, so that the pod's status shows it. Errors of the API and the engine
 * are not converted, because they say nothing about the pod.
 */
function toStartError(error: unknown): never {
  const isKnown = error instanceof StartError || error instanceof ApiError || error instanceof CriError;
  throw isKnown ? error : new StartError('CreateContainerConfigError', messageOf(error));
}

export function surroundingsOf(
  { node }: PodActorParts,
  { spec }: Pod,
  { addresses }: Pick<ObservedSandbox, 'addresses'>,
): PodSurroundings {
  const { hostAddresses, allocatable } = node();
  return { hostAddresses, allocatable, podAddresses: spec?.hostNetwork === true ? hostAddresses : addresses };
}

/** Creates the file for the termination message. All users in the container must be able to write it. */
function prepareMessage(file: string): void {
  mkdirSync(path.dirname(file), { recursive: true });
  closeSync(openSync(file, 'w'));
  chmodSync(file, 0o666);
}
