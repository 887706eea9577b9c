/** Observes the sandboxes and containers of pods in the container engine. */

import os from 'node:os';
import { repeat } from '../../../base/repeat.ts';
import { deviceResourcePrefix } from '../../../config/devices-schema.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError } from '../engine/cri-error.ts';
import { type CriMessage, cri } from '../engine/cri-messages.ts';
import { lingerSeconds } from '../engine/lasting-connection.ts';
import type { ObservedContainer, ObservedSandbox } from '../plan/observed.ts';
import {
  fixedAmountsAnnotation,
  lostPod,
  podUidLabel,
  shortRunsAnnotation,
  wantedImageAnnotation,
} from './labels.ts';
import { type Listing, PodListings } from './pod-listings.ts';
import { groupAnnotation } from './shim-groups.ts';

export interface EngineParts {
  readonly sandboxes: readonly ObservedSandbox[];
  readonly containers: readonly ObservedContainer[];
  /** A substitute for the pod if the API no longer has it. Null if the engine has no sandbox of the pod. */
  readonly lostPod: Pod | null;
}

export type PodEngine = ReturnType<typeof openPodEngine>;

const nanosecondsPerMillisecond = 1_000_000;
/** The exit code for containers whose real exit code the engine has lost. */
const unseenExitCode = 137;

/** containerd kills a shim that is just starting, and then reports only that signal. */
const beforeProgram =
  /^failed to (create|wait for) containerd task.*(context canceled|failed to start shim: .*signal: killed)/s;

interface FollowEngineOptions extends Pick<NodeContext, 'engine' | 'onChange' | 'clock' | 'signal'> {
  readonly podEngine: PodEngine;
}

/** The engine may lose events, so all pods are also compared with their earlier state at this interval. */
const compareMilliseconds = 30_000;

/** @param now monotonic milliseconds */
export function openPodEngine(client: CriClient, now: () => number) {
  /** The final states of ended containers, and the times at which this agent first saw them. */
  const ended = new Map<
    string,
    { readonly status: CriMessage<'ContainerStatus'>; readonly seenMilliseconds: number }
  >();
  const failedStarts = new Set<string>();
  const earlierStartsEnd = now() + lingerSeconds * 1000;
  const listings = new PodListings(client, now);
  /** The status of a running container or a ready sandbox stays the same for as long as it is listed so. */
  const running = new Map<string, CriMessage<'ContainerStatus'>>();
  const ready = new Map<string, ObservedSandbox>();
  const readSandbox = async ({
    id,
    state,
  }: Listing['items'][number]): Promise<readonly ObservedSandbox[]> => {
    const known = ready.get(id);
    if (known !== undefined && state === cri.sandboxState.ready) return [known];
    const found = await sandboxOf(client, id);
    if (found[0]?.isReady) ready.set(id, found[0]);
    else ready.delete(id);
    return found;
  };
  const statusOf = async ({
    id,
    state,
  }: Listing['containers'][number]): Promise<ObservedContainer | null> => {
    const known = ended.get(id);
    const hasFailed = failedStarts.has(id);
    if (known !== undefined) return containerOf(known.status, now() - known.seenMilliseconds, hasFailed);
    const kept = running.get(id);
    if (kept !== undefined && state === cri.containerState.running) return containerOf(kept, 0, hasFailed);
    running.delete(id);
    const { status } = await client.containerStatus({ containerId: id }).catch(ifMissing({ status: null }));
    if (status === null) return null;
    if (status.state === cri.containerState.created && now() < earlierStartsEnd)
      return { ...containerOf(status, 0, hasFailed), mayStartWithinMilliseconds: earlierStartsEnd - now() };
    if (status.state === cri.containerState.running) running.set(id, status);
    if (status.state === cri.containerState.exited) ended.set(id, { status, seenMilliseconds: now() });
    return containerOf(status, 0, hasFailed);
  };
  const describe = async ({ items, containers }: Listing): Promise<EngineParts> => {
    const states = await Promise.all(
      containers.map(async (listed) => {
        const state = await statusOf(listed);
        return state === null ? [] : [{ ...state, sandboxId: listed.podSandboxId }];
      }),
    );
    const sandboxes = await Promise.all(items.map(readSandbox));
    const [first] = items;
    return {
      sandboxes: sandboxes.flat(),
      containers: states.flat(),
      lostPod: first === undefined ? null : lostPod(first.labels, first.annotations),
    };
  };
  return {
    listings,
    /** Notes that containerd has answered a start with an error. Such a start never counts as abandoned. */
    noteFailedStart: (id: string) => void failedStarts.add(id),
    observe: async (uid: string) => describe(await listings.read(uid)),
    /** Like `observe`, but see `PodListings.recall`. */
    recall: async (uid: string) => describe(await listings.recall(uid)),
    /**
     * Returns the UIDs of all pods that have sandboxes or containers in the engine. Each UID maps to a string
     * that changes whenever the state of the pod changes.
     */
    all: async (): Promise<ReadonlyMap<string, string>> => {
      const { items } = await client.listPodSandbox({});
      // A start that fails during the call may be missing from the list.
      const failedBefore = [...failedStarts];
      const { containers } = await client.listContainers({});
      const ids = new Set([...items, ...containers].map(({ id }) => id));
      for (const id of failedBefore) if (!ids.has(id)) failedStarts.delete(id);
      for (const kept of [ended, running, ready])
        for (const id of kept.keys()) if (!ids.has(id)) kept.delete(id);
      const states = new Map<string, string>();
      for (const { id, state, labels } of [...items, ...containers]) {
        const uid = labels[podUidLabel];
        if (uid !== undefined) states.set(uid, `${states.get(uid) ?? ''} ${id}=${state}`);
      }
      return states;
    },
  };
}

/** Ignores `notFound`, because a listed sandbox or container may be removed before its status is read. */
function ifMissing<T>(value: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof CriError && error.code === 'notFound') return value;
    throw error;
  };
}

/** Returns an empty list if the sandbox is gone. */
export async function sandboxOf(
  client: CriClient,
  podSandboxId: string,
): Promise<readonly ObservedSandbox[]> {
  const { status } = await client.podSandboxStatus({ podSandboxId }).catch(ifMissing({ status: null }));
  if (status === null) return [];
  const { ip = '', additionalIps = [] } = status.network ?? {};
  return [
    {
      id: status.id,
      attempt: status.metadata?.attempt ?? 0,
      shimGroup: status.annotations[groupAnnotation],
      isReady: status.state === cri.sandboxState.ready,
      addresses: [ip, ...additionalIps.map((one) => one.ip)].filter((address) => address !== ''),
    },
  ];
}

/**
 * Returns the duration of a run. On many small machines, the clock begins in 1970 and is set later. A run
 * would then seem to last for decades, so the result is limited to the machine's uptime.
 */
function ranMilliseconds({ startedAt, finishedAt }: CriMessage<'ContainerStatus'>): number {
  if (startedAt === 0) return 0;
  return Math.min((finishedAt - startedAt) / nanosecondsPerMillisecond, os.uptime() * 1000);
}

function containerOf(
  status: CriMessage<'ContainerStatus'>,
  endedForMilliseconds: number,
  hasFailed: boolean,
): ObservedContainer {
  const isLost = status.state === cri.containerState.unknown;
  const state =
    !hasFailed && isAbandonedStart(status.message)
      ? 'created'
      : (['created', 'running', 'exited'] as const)[status.state];
  const devices = Object.entries(status.annotations)
    .filter(([key]) => key.startsWith(deviceResourcePrefix))
    .map(([key, ids]) => [key.slice(deviceResourcePrefix.length), ids] as const);
  const millisecondsOf = (nanoseconds: number): number => Math.floor(nanoseconds / nanosecondsPerMillisecond);
  return {
    id: status.id,
    name: status.metadata?.name ?? '',
    sandboxId: '',
    restarts: status.metadata?.attempt ?? 0,
    shortRuns: Number(status.annotations[shortRunsAnnotation] ?? 0),
    state: isLost ? 'exited' : (state ?? 'exited'),
    exitCode: isLost ? unseenExitCode : status.exitCode,
    reason: isLost ? 'ContainerStatusUnknown' : status.reason,
    message: status.message,
    startedMs: millisecondsOf(Number(status.startedAt)),
    finishedMs: millisecondsOf(Number(status.finishedAt)),
    ranMilliseconds: ranMilliseconds(status),
    endedForMilliseconds,
    image: status.image?.image ?? '',
    imageId: status.imageRef,
    fixedAmounts: status.annotations[fixedAmountsAnnotation],
    wantedImage: status.annotations[wantedImageAnnotation] ?? '',
    ...(devices.length > 0 && { devices: new Map(devices) }),
  };
}

/**
 * Recognizes a start that containerd has given up because the agent has gone away. Pure. True only if the
 * container's program has not run, so that the start can simply be repeated.
 */
export function isAbandonedStart(message: string): boolean {
  return beforeProgram.test(message);
}

/**
 * Finds out which pods have changed in the container engine. Calls `onChange` for each pod whose sandboxes or
 * containers have changed.
 */
export async function followEngine(options: FollowEngineOptions): Promise<void> {
  const { engine, podEngine, onChange, clock, signal } = options;
  let before = new Map<string, string>();
  const compare = async (): Promise<void> => {
    const now = await podEngine.all().catch(() => before);
    for (const uid of new Set([...before.keys(), ...now.keys()]))
      if (before.get(uid) !== now.get(uid)) onChange(uid);
    before = new Map(now);
  };
  void repeat({ clock, signal, everyMilliseconds: compareMilliseconds, waitsFirst: true }, compare);
  for await (const news of engine.containerNews(signal)) {
    if (news.kind === 'interrupted') await compare();
    else {
      const uid = news.event.podSandboxStatus?.labels[podUidLabel];
      if (uid === undefined) continue;
      // The next comparison must know this pod, because a repair may take it out of the engine.
      before.set(uid, '');
      if (!podEngine.listings.knows(uid, news.event)) onChange(uid);
    }
  }
}
