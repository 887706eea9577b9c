/**
 * Evicts a pod when the node's memory or disk is nearly full. Then waits before evicting another pod, because
 * one eviction is often enough. Also evicts all pods that exceed their limits for disk space.
 * (pkg/kubelet/eviction)
 */
import type { Pod } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { type Clock, pause } from '../../controllers/machinery/clock.ts';
import type { Log } from '../../logging/log.ts';
import { messageOf } from '../../message-of.ts';
import { podUsage } from '../../resources/quota/pod-usage.ts';
import type { EarlierWorkloads } from '../admission/earlier-workloads.ts';
import { bytesOf } from '../container/resources.ts';
import type { CriClient } from '../engine/cri-client.ts';
import type { CriMessage } from '../engine/cri-messages.ts';
import type { TellEvent } from '../events.ts';
import type { AskHelper } from '../helper.ts';
import { plentifulDiskBytes } from '../images/plentiful-disk.ts';
import { allContainersOf } from '../plan/observed.ts';
import { podUidLabel } from '../pods/labels.ts';
import { type PodDirectories, placesOf } from '../pods/places.ts';
import { chooseVictim } from './choose-victim.ts';
import { diskUse } from './disk-use.ts';
import type { MachineState } from './machine-state.ts';
import { exceededDiskLimit, hasDiskLimit, type PodDiskUse } from './pod-disk-limits.ts';
import type { PodEnds } from './pod-ends.ts';

export interface RelieveNodeOptions {
  readonly engine: CriClient;
  /** The pods of this node that have not ended. */
  readonly pods: () => readonly Pod[];
  readonly directories: PodDirectories;
  readonly ask: AskHelper;
  readonly readState: () => MachineState;
  /** Removes unused images from the disk. Pods are evicted only if that does not free enough space. */
  readonly tidyDisk: () => Promise<void>;
  /** The init containers of these workloads are not measured, because earlier versions did not limit them. */
  readonly earlier?: Pick<EarlierWorkloads, 'has'>;
  readonly podEnds: PodEnds;
  readonly tell: TellEvent;
  /** Called with the UID of a pod that must end. */
  readonly onChange: (uid: string) => void;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

const usualMilliseconds = 10_000;
/** Measuring directories keeps the disk busy, so it may take at most this fraction of the time. */
const measuringShare = 0.02;
const leastMeasuringMilliseconds = 30_000;
const leastFreeDisk = 0.1;
const leastFreeInodes = 0.05;

/** Resolves when `signal` is aborted. */
export async function relieveNode(options: RelieveNodeOptions): Promise<void> {
  const { clock, log, signal } = options;
  let measureAtMs = clock.now();
  while (!signal.aborted) {
    try {
      await relievePressure(options);
      if (clock.now() >= measureAtMs) {
        const beganMs = clock.now();
        await enforceDiskLimits(options);
        const tookMs = clock.now() - beganMs;
        measureAtMs = clock.now() + Math.max(leastMeasuringMilliseconds, tookMs / measuringShare);
      }
    } catch (error) {
      log.debug({ error: messageOf(error) }, 'the use of memory and disk could not be measured');
    }
    await pause(clock, usualMilliseconds, signal);
  }
}

async function relievePressure(options: RelieveNodeOptions): Promise<void> {
  const { readState, tidyDisk, pods, podEnds } = options;
  // If a pod is already ending, wait for the memory and the disk space that it will free.
  if (pods().some((pod) => podEnds.of(pod) !== null)) return;
  const { availableMemoryBytes, leastMemoryBytes } = readState();
  if (availableMemoryBytes < leastMemoryBytes) {
    const why = `The node was low on resource: memory. Threshold quantity: ${mebibytes(leastMemoryBytes)}, available: ${mebibytes(availableMemoryBytes)}.`;
    return await endOne(options, 'memory', why, await memoryOfPods(options));
  }
  if (!isDiskFull(readState())) return;
  await tidyDisk();
  const state = readState();
  if (!isDiskFull(state)) return;
  const { usedDisk, freeInodes } = state;
  const free = `${Math.round((1 - usedDisk) * 100)} % of the disk and ${Math.round(freeInodes * 100)} % of its inodes are free.`;
  const uses = await diskOfPods(options, pods());
  const totals = new Map([...uses].map(([uid, use]) => [uid, sumOf(use.containers) + sumOf(use.volumes)]));
  await endOne(
    options,
    'ephemeral-storage',
    `The node was low on resource: ephemeral-storage. ${free}`,
    totals,
  );
}

function isDiskFull({ usedDisk, freeInodes, diskBytes }: MachineState): boolean {
  const leastBytes = Math.min(leastFreeDisk * diskBytes, plentifulDiskBytes);
  return (1 - usedDisk) * diskBytes < leastBytes || freeInodes < leastFreeInodes;
}

async function endOne(
  options: RelieveNodeOptions,
  resource: 'memory' | 'ephemeral-storage',
  why: string,
  used: ReadonlyMap<string, number>,
): Promise<void> {
  const pods = options.pods();
  const victim = chooseVictim(
    pods.map(({ metadata, spec }) => ({
      uid: metadata?.uid ?? '',
      priority: spec?.priority ?? 0,
      usedBytes: used.get(metadata?.uid ?? '') ?? 0,
      requestedBytes: bytesOf(podUsage({ spec }, 0)[`requests.${resource}`]),
    })),
  );
  const pod = pods.find(({ metadata }) => metadata?.uid === victim?.uid);
  if (pod === undefined || victim === null) {
    options.log.warn(`${why} There is no pod whose eviction would help.`);
    return;
  }
  const use = `The pod was using ${mebibytes(victim.usedBytes)}, and requests ${mebibytes(victim.requestedBytes)}.`;
  evict(options, pod, `${why} ${use}`);
}

async function enforceDiskLimits(options: RelieveNodeOptions): Promise<void> {
  const limited = options.pods().filter(hasDiskLimit);
  if (limited.length === 0) return;
  const uses = await diskOfPods(options, limited);
  for (const pod of limited) {
    const use = uses.get(pod.metadata?.uid ?? '');
    const why = use === undefined ? null : exceededDiskLimit(pod, use);
    if (why !== null) evict(options, pod, why);
  }
}

function evict({ podEnds, tell, onChange, log }: RelieveNodeOptions, pod: Pod, message: string): void {
  const { uid = '', name, namespace } = pod.metadata ?? {};
  podEnds.evict(uid, message);
  tell(pod, { type: 'Warning', reason: 'Evicted', message });
  log.warn({ pod: `${namespace}/${name}` }, `this node ends a pod: ${message}`);
  onChange(uid);
}

async function memoryOfPods({ engine }: RelieveNodeOptions): Promise<ReadonlyMap<string, number>> {
  const used = new Map<string, number>();
  for (const { uid, memory } of await statsOf(engine))
    used.set(uid, (used.get(uid) ?? 0) + (memory?.workingSetBytes?.value ?? 0));
  return used;
}

async function diskOfPods(
  { engine, directories, ask, earlier }: RelieveNodeOptions,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, PodDiskUse>> {
  const stats = await statsOf(engine);
  const uses = new Map<string, PodDiskUse>();
  for (const pod of pods) {
    const places = placesOf(directories, pod);
    const uid = pod.metadata?.uid ?? '';
    const containers = new Map<string, number>();
    for (const { name } of earlier?.has(pod) ? (pod.spec?.containers ?? []) : allContainersOf(pod)) {
      const own = stats.find((one) => one.uid === uid && one.attributes?.metadata?.name === name);
      const layer = own?.writableLayer?.usedBytes?.value ?? 0;
      containers.set(name, layer + (await diskUse(`${places.logs}/${name}`)));
    }
    const volumes = new Map<string, number>();
    for (const { name, emptyDir } of pod.spec?.volumes ?? [])
      if (emptyDir !== undefined && !emptyDir.medium)
        volumes.set(name, (await ask({ operation: 'measure', path: places.volume(name) })).bytes ?? 0);
    uses.set(uid, { containers, volumes });
  }
  return uses;
}

/** Returns the statistics of all running containers, each with the UID of its pod. */
async function statsOf(
  engine: CriClient,
): Promise<readonly (CriMessage<'ContainerStats'> & { readonly uid: string })[]> {
  const { stats } = await engine.listContainerStats({});
  return stats.map((one) => ({ ...one, uid: one.attributes?.labels[podUidLabel] ?? '' }));
}

function sumOf(amounts: ReadonlyMap<string, number>): number {
  return [...amounts.values()].reduce((sum, bytes) => sum + bytes, 0);
}

function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 1024 ** 2)}Mi`;
}
