/**
 * Evicts a pod when the node lacks memory, processes or disk space. Then waits before the next one, because
 * one eviction is often enough. Also evicts all pods that exceed their limits for disk space.
 * (pkg/kubelet/eviction)
 */

import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podUsage } from '../../apiserver/kinds/quota/pod-usage.ts';
import { bytesOf } from '../container/resources.ts';
import type { NodeContext } from '../context.ts';
import type { EvictionCause } from '../stats/work-meters.ts';
import { chooseVictim } from './choose-victim.ts';
import { explainDisk } from './explain-disk.ts';
import type { LargeClaimsOptions } from './large-claims.ts';
import type { MachineState } from './machine-state.ts';
import { diskOfPods, freeableDisk, memoryOfOthers, memoryOfPods, processesOfPods } from './measure-pods.ts';
import { exceededDiskLimit, hasDiskLimit } from './pod-disk-limits.ts';
import type { PodEnds } from './pod-ends.ts';
import {
  diskShortage,
  lacksInodes,
  mebibytes,
  memoryShortage,
  processShortage,
  type Shortage,
} from './shortage.ts';

export interface RelieveNodeOptions
  extends LargeClaimsOptions,
    Pick<NodeContext, 'onChange' | 'log' | 'signal'> {
  readonly readState: () => MachineState;
  /** Removes finished containers, unused images and the trash. Pods are evicted only after that. */
  readonly tidyDisk: () => Promise<void>;
  readonly podEnds: PodEnds;
  /** Called with a description of the full disk, and with no text while the disk has room. */
  readonly onWarnings: (warnings: readonly string[]) => void;
  readonly onEviction?: (cause: EvictionCause) => void;
}

const usualMilliseconds = 10_000;
/** Measuring directories keeps the disk busy, so it may take at most this fraction of the time. */
const measuringShare = 0.02;
const minMeasuringMilliseconds = 30_000;
/** containerd deletes files in the background, so their space is not free at once. */
const tidyMilliseconds = 3_000;
/** The time that the files of an evicted pod get to disappear. */
const settleMilliseconds = 30_000;
/** If ended pods hold more memory than any running pod, their clean-up gets this much time. */
const cleanUpMilliseconds = 120_000;
const explainMilliseconds = 300_000;
/** When inodes are short, each file counts as this large. */
const inodeBytes = 4096;

/** The earliest times for the next steps against a full disk, and the start of a shortage of memory. */
interface Schedule {
  shortSinceMilliseconds: number | null;
  evictAtMilliseconds: number;
  explainAtMilliseconds: number;
}

/**
 * Resolves when `signal` is aborted.
 * @param beginRound returns a signal that ends the pause after this round
 */
export async function relieveNode(
  options: RelieveNodeOptions,
  beginRound = () => options.signal,
): Promise<void> {
  const { clock, log, signal } = options;
  let measureAtMilliseconds = clock.now();
  const schedule = { shortSinceMilliseconds: null, evictAtMilliseconds: 0, explainAtMilliseconds: 0 };
  while (!signal.aborted) {
    const round = beginRound();
    try {
      await relievePressure(options, schedule);
      if (clock.now() >= measureAtMilliseconds) {
        const beganMilliseconds = clock.now();
        await enforceDiskLimits(options);
        const tookMilliseconds = clock.now() - beganMilliseconds;
        measureAtMilliseconds =
          clock.now() + Math.max(minMeasuringMilliseconds, tookMilliseconds / measuringShare);
      }
    } catch (error) {
      log.debug({ error: messageOf(error) }, 'the use of memory and disk could not be measured');
    }
    await pause(clock, usualMilliseconds, round);
  }
}

async function relievePressure(options: RelieveNodeOptions, schedule: Schedule): Promise<void> {
  const { readState, pods, podEnds, clock } = options;
  // If a pod is already ending, wait for what it will free. The wait is limited, because the pod's status
  // never changes without a quorum.
  let isFreeing = pods().some((pod) => podEnds.sinceEvictionMilliseconds(pod) < settleMilliseconds);
  if (memoryShortage(readState()) === null) schedule.shortSinceMilliseconds = null;
  else if (!isFreeing) isFreeing = await relieveMemory(options, schedule);
  if (!isFreeing && processShortage(readState()) !== null)
    isFreeing = endOne(options, processShortage, processesOfPods(options, pods()));
  if (isFreeing) schedule.evictAtMilliseconds = clock.now() + settleMilliseconds;
  if (diskShortage(readState()) !== null) return await relieveDisk(options, schedule);
  schedule.explainAtMilliseconds = 0;
  options.onWarnings([]);
}

/** Returns whether memory is about to become free. */
async function relieveMemory(options: RelieveNodeOptions, schedule: Schedule): Promise<boolean> {
  const used = await memoryOfPods(options, evictable(options));
  schedule.shortSinceMilliseconds ??= options.clock.now();
  const isPatient = options.clock.now() - schedule.shortSinceMilliseconds < cleanUpMilliseconds;
  if (isPatient && memoryOfOthers(options, used) > Math.max(0, ...used.values())) return true;
  return endOne(options, memoryShortage, used);
}

async function relieveDisk(options: RelieveNodeOptions, schedule: Schedule): Promise<void> {
  const { readState, tidyDisk, pods, clock, log, signal } = options;
  await tidyDisk().catch((error: unknown) =>
    log.debug({ error: messageOf(error) }, 'the disk could not be tidied'),
  );
  await pause(clock, tidyMilliseconds, signal);
  const shortage = diskShortage(readState());
  if (shortage === null || signal.aborted) return;
  if (clock.now() >= schedule.evictAtMilliseconds) {
    // If containerd fails on the full disk, the warning below is needed all the more.
    const used = await freeableDisk(options, pods(), lacksInodes(readState()) ? inodeBytes : 0).catch(
      () => new Map(),
    );
    if (endOne(options, diskShortage, used)) schedule.evictAtMilliseconds = clock.now() + settleMilliseconds;
  }
  if (clock.now() < schedule.explainAtMilliseconds) return;
  // After an eviction, the explanation is soon out of date.
  const isEvicting = clock.now() < schedule.evictAtMilliseconds;
  schedule.explainAtMilliseconds = clock.now() + (isEvicting ? settleMilliseconds : explainMilliseconds);
  const warning = await explainDisk(options, shortage);
  log.warn(warning);
  options.onWarnings([warning]);
}

/** Returns whether a pod was evicted. */
function endOne(
  options: RelieveNodeOptions,
  shortageOf: (state: MachineState) => Shortage | null,
  used: ReadonlyMap<string, number>,
): boolean {
  // Look again, because measuring the pods takes long on a strained machine, and the cause may be gone.
  const shortage = shortageOf(options.readState());
  if (shortage === null) return false;
  const pods = evictable(options);
  const uses = pods.map(({ metadata, spec }) => ({
    uid: metadata?.uid ?? '',
    priority: spec?.priority ?? 0,
    usedBytes: used.get(metadata?.uid ?? '') ?? 0,
    requestedBytes: bytesOf(podUsage({ spec }, 0)[`requests.${shortage.resource}`]),
  }));
  const victim = chooseVictim(uses, shortage);
  const pod = pods.find(({ metadata }) => metadata?.uid === victim?.uid);
  if (pod === undefined || victim === null) {
    // A full disk can last for weeks, and has its own, rarer warning.
    if (shortage.resource !== 'ephemeral-storage')
      options.log.warn(`${shortage.message} There is no pod whose eviction would help.`);
    return false;
  }
  const use =
    shortage.resource === 'pids'
      ? `The pod had ${victim.usedBytes}.`
      : `The pod was using ${mebibytes(victim.usedBytes)}, and requests ${mebibytes(victim.requestedBytes)}.`;
  evict(options, pod, shortage.resource, `${shortage.message} ${use}`);
  return true;
}

async function enforceDiskLimits(options: RelieveNodeOptions): Promise<void> {
  const limited = evictable(options).filter(hasDiskLimit);
  if (limited.length === 0) return;
  const uses = await diskOfPods(options, limited);
  for (const pod of limited) {
    const use = uses.get(pod.metadata?.uid ?? '');
    const why = use === undefined ? null : exceededDiskLimit(pod, use);
    if (why !== null) evict(options, pod, 'limit', why);
  }
}

function evictable({ pods, podEnds }: RelieveNodeOptions): readonly Pod[] {
  return pods().filter((pod) => podEnds.of(pod) === null);
}

function evict(
  { podEnds, tell, onChange, onEviction, log }: RelieveNodeOptions,
  pod: Pod,
  cause: EvictionCause,
  message: string,
): void {
  const { uid = '', name, namespace } = pod.metadata ?? {};
  podEnds.evict(uid, message);
  tell(pod, { type: 'Warning', reason: 'Evicted', message });
  log.warn({ pod: `${namespace}/${name}` }, `this node ends a pod: ${message}`);
  onEviction?.(cause);
  onChange(uid);
}
