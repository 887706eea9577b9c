/** Starts a container of a pod, with its image, volumes and variables. */

import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { messageOf } from '../../../base/message-of.ts';
import { containerRulesOf, dockerRulesOf } from '../../api/docker-rules.ts';
import type { Container, FileKeySelector } from '../../api/schemas/generated/types/api-core-v1.ts';
import { gateProgram, oneOffContainerOf } from '../../api/service-commands.ts';
import { ApiError } from '../../api/status.ts';
import { ConfigError } from '../container/config-error.ts';
import { readFileKey } from '../container/env-file.ts';
import { environmentOf } from '../container/environment.ts';
import { withTimeZone } from '../container/time-zone.ts';
import { withDevices } from '../devices/device-grant.ts';
import { dropImageVolumes, setUlimits, startThrough } from '../docker/edit-spec.ts';
import { keepLayer } from '../docker/kept-layers.ts';
import { addResolver } from '../docker/resolver.ts';
import { CriError } from '../engine/cri-error.ts';
import type { CriDraft } from '../engine/cri-messages.ts';
import type { Image } from '../images/provide-image.ts';
import { addressOf, lastRun, type ObservedPod, type ObservedSandbox } from '../plan/observed.ts';
import type { PodAction } from '../plan/plan-pod.ts';
import type { PodParts } from '../pod-parts.ts';
import {
  blockDevices,
  type MountContext,
  prepareMounts,
  releaseMounts,
} from '../volumes/container-mounts.ts';
import { containerConfig } from './container-config.ts';
import { hostsFile } from './hosts-file.ts';
import { podPathsOf } from './paths.ts';
import { StartError } from './start-error.ts';
import { sandboxOnThisMachine } from './start-sandbox.ts';

type StartContainer = Extract<PodAction, { readonly kind: 'startContainer' }>;

interface Start extends StartContainer {
  readonly seen: ObservedPod;
  readonly sandbox: ObservedSandbox;
}

/** @throws StartError, CriError, ApiError */
export async function startContainer(
  parts: PodParts,
  seen: ObservedPod,
  action: StartContainer,
): Promise<void> {
  const { pod, sandboxes } = seen;
  const start = {
    ...action,
    seen,
    sandbox: sandboxes.find(({ id }) => id === action.sandboxId) as ObservedSandbox,
  };
  // Check for missing objects before the pull. Otherwise, each failed start would pull the image again.
  const check = async () => void (await gather(parts, start));
  const last = lastRun(seen.containers, action.container.name);
  const lastId = last !== null && last.wantedImage === action.container.image ? last.imageId : '';
  const image = await parts.images.provide(pod, action.container, check, lastId).catch(toStartError);
  const context = await gather(parts, start).catch(toStartError);
  const grants = (await parts.grantDevices?.(pod, action.container)) ?? [];
  const launch = async (): Promise<void> => {
    try {
      const config = await configure(parts, start, context, image).catch(toStartError);
      await run(parts, start, withDevices(withTimeZone(config, parts.node().timeZone), grants));
    } finally {
      await releaseMounts(context);
    }
  };
  // A start hangs with the server of its volume, and must not take the turns of other pods then.
  if ([...context.volumes.values()].some(({ kind }) => kind === 'remote')) return await launch();
  // Containers go before sandboxes. Otherwise, the first of many pods would wait for all their sandboxes.
  await parts.startLimit.takeFirst(launch);
}

/** Reads the container's variables, and brings the pod's volumes up to date. */
async function gather(parts: PodParts, { seen: { pod }, container, sandbox }: Start): Promise<MountContext> {
  const { hostAddresses, allocatable } = parts.node();
  const podAddresses = pod.spec?.hostNetwork === true ? hostAddresses : sandbox.addresses;
  parts.sources.follow(pod);
  const sources = await parts.startSources.read(pod, parts.services.lister.all());
  const paths = podPathsOf(parts.directories, pod);
  const fileKey = (ref: FileKeySelector) => readFileKey(paths.volume(ref.volumeName), ref);
  return {
    pod,
    container,
    paths,
    volumes: await parts.volumes.provide(pod, sources, 'container'),
    environment: environmentOf(
      pod,
      container,
      { ...sources, fileKey },
      { hostAddresses, podAddresses, allocatable },
    ),
    ask: parts.ask,
  };
}

async function configure(
  { node, directories, cpus }: PodParts,
  { seen, sandbox, restarts, shortRuns }: Start,
  context: MountContext,
  image: Image,
): Promise<CriDraft<'ContainerConfig'>> {
  const { pod, container, paths } = context;
  const { machine, allocatable, hostAddresses } = node();
  putFile(
    paths.hostsFile,
    hostsFile(pod, sandbox.addresses, readTextIfPresent('/etc/hosts') ?? '', hostAddresses),
    0o644,
  );
  putFile(paths.terminationMessage(container.name, restarts), '', 0o666);
  if (container.lifecycle?.postStart !== undefined)
    writeFileSync(paths.hookMark(container.name, restarts), '');
  return containerConfig({
    ...context,
    restarts,
    shortRuns,
    image,
    machine,
    allocatable,
    cpuset: cpus?.cpusetOf(pod.metadata?.uid ?? '', container.name),
    targetId: targetOf(seen, container),
    profileDirectory: path.join(directories.kubelet, 'seccomp'),
    devices: blockDevices(context),
    mounts: await prepareMounts(context),
  });
}

async function run(parts: PodParts, start: Start, config: CriDraft<'ContainerConfig'>): Promise<void> {
  const { seen, sandbox, container, restarts } = start;
  const { engine, tell, directories } = parts;
  const { pod } = seen;
  const { dnsAddress, hostAddresses } = parts.node();
  const paths = podPathsOf(directories, pod);
  // The engine allows a privileged container by this configuration, not by the one that started the sandbox.
  // So a privileged ephemeral container can join any pod.
  const sandboxConfig = sandboxOnThisMachine(pod, sandbox, paths.logs, dnsAddress);
  const { containerId } = await engine
    .createContainer({ podSandboxId: sandbox.id, config, sandboxConfig })
    .then(async (created) => {
      if (dockerRulesOf(pod))
        await makeLikeDocker(parts, start, created.containerId, config.image?.image ?? '');
      if (oneOffContainerOf(pod) === container.name)
        await startThrough(parts.engineSocket, created.containerId, gateProgram);
      return created;
    })
    .catch((error: unknown) => {
      throw new StartError('CreateContainerError', messageOf(error));
    });
  const { name } = container;
  tell(pod, { type: 'Normal', reason: 'Created', message: `Created container: ${name}`, container: name });
  try {
    await engine.startContainer({ containerId });
    tell(pod, { type: 'Normal', reason: 'Started', message: `Started container ${name}`, container: name });
    const probed = { containerId, container, host: addressOf(seen, hostAddresses) };
    parts.startHooks.start(pod, probed, paths.hookMark(name, restarts));
  } catch (error) {
    // If the engine cannot start the container, the container counts as ended, with the reason `StartError`,
    // and its restart policy applies. In that case, only write an event. Rethrow all other errors.
    if (!(error instanceof CriError) || error.code === 'unavailable') throw error;
    // Only containerd's own answer names the task. Its status code could also come from a broken connection.
    if (error.message.includes('containerd task')) parts.podEngine.noteFailedStart(containerId);
    tell(pod, { type: 'Warning', reason: 'Failed', message: `Error: ${error.message}`, container: name });
  } finally {
    // The container may run even if the engine has died during the call.
    parts.exits.follow(pod, name, containerId);
  }
}

/** After a failure, the container stays created, and the next plan replaces it. */
async function makeLikeDocker(
  parts: PodParts,
  { seen: { pod, containers }, sandbox, container }: Start,
  containerId: string,
  imageId: string,
): Promise<void> {
  const { name, securityContext } = container;
  const isFirst = !containers.some(({ sandboxId, state }) => sandboxId === sandbox.id && state !== 'created');
  // Few services need this address, so the others start without it.
  if (isFirst && !pod.spec?.hostNetwork)
    await addResolver(parts, sandbox.id).catch((error: unknown) => {
      const message = `127.0.0.11 resolves no names in this pod: ${messageOf(error)}`;
      parts.tell(pod, { type: 'Warning', reason: 'DNSConfigForming', message });
    });
  const rules = containerRulesOf(pod, name);
  if (rules?.ulimits) await setUlimits(parts.engineSocket, containerId, rules.ulimits);
  if (!rules || securityContext?.readOnlyRootFilesystem) return;
  await dropImageVolumes(parts.engineSocket, containerId);
  await keepLayer(parts, podPathsOf(parts.directories, pod), { containerId, name, imageId });
}

/** Returns the ID of the container that `kubectl debug --target` names; '' if there is no target. */
function targetOf({ pod, containers }: ObservedPod, { name }: Container): string {
  const target = pod.spec?.ephemeralContainers?.find((one) => one.name === name)?.targetContainerName;
  if (!target) return '';
  const found = lastRun(containers, target);
  if (found?.state !== 'running') throw new ConfigError(`the target container "${target}" is not running`);
  return found.id;
}

/**
 * Converts an error to a `StartError`, so that the pod's status shows it. Errors of the API and the engine
 * are not converted, because they say nothing about the pod.
 */
function toStartError(error: unknown): never {
  const isKnown = error instanceof StartError || error instanceof ApiError || error instanceof CriError;
  throw isKnown ? error : new StartError('CreateContainerConfigError', messageOf(error));
}

/**
 * Writes a file that containers mount. An unchanged file is not written, because containers may be reading
 * it.
 */
function putFile(file: string, text: string, mode: number): void {
  mkdirSync(path.dirname(file), { recursive: true });
  // Compare the size first, because a container can make the file very large.
  const size = statSync(file, { throwIfNoEntry: false })?.size;
  if (size !== Buffer.byteLength(text) || readTextIfPresent(file) !== text) writeFileSync(file, text);
  // The umask has removed permissions that all users in the container need.
  chmodSync(file, mode);
}
