/**
 * Ends all containers before the machine shuts down. Their pods stay in the API, and most of them start again
 * after the reboot. (pkg/kubelet/nodeshutdown)
 */

import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pause } from '../../../base/clock.ts';
import { within } from '../../../base/within.ts';
import { containerRulesOf } from '../../api/docker-rules.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { criticalPriority } from '../container/resources.ts';
import type { NodeContext } from '../context.ts';
import type { CsiGate } from '../csi/gate.ts';
import { tryToMark } from '../docker/finished-runs.ts';
import { cri } from '../engine/cri-messages.ts';
import { ContainerEnds } from '../hooks/end-containers.ts';
import { allContainersOf, type PodEnd } from '../plan/observed.ts';
import { endRank } from '../plan/plan-end.ts';
import { podUidLabel } from './labels.ts';
import { type PodDirectories, podPathsOf } from './paths.ts';

export interface StopPodsOptions extends Pick<NodeContext, 'engine' | 'directories' | 'clock' | 'log'> {
  /** The pods of this node. */
  readonly pods: readonly Pod[];
  readonly limitMilliseconds: number;
  readonly csi?: CsiGate | undefined;
}

/** The fraction of the time limit that pods below `criticalPriority` may use. */
const ordinaryShare = 0.7;
/** CSI drivers count as critical, and get this fraction to unmount the volumes of the other pods. */
const unmountShare = 0.2;
/** Critical pods with CSI volumes get these fractions of the time that is left: to end, and to unmount. */
const criticalShares = { end: 0.6, unmount: 0.3 };
const defaultGraceSeconds = 30;

/** Resolves when all containers have ended, or at the limit. */
export async function stopPods(options: StopPodsOptions): Promise<void> {
  const { pods, clock, limitMilliseconds, log, csi } = options;
  const critical = pods.filter(isCritical);
  const endMilliseconds = clock.now() + limitMilliseconds;
  log.info({ pods: pods.length }, 'the machine is shutting down: stopping its pods');
  await stopSome(
    options,
    pods.filter((pod) => !isCritical(pod)),
    limitMilliseconds * ordinaryShare,
  );
  await within(limitMilliseconds * unmountShare, unmountEnded(options, critical));
  // A driver may need other critical pods to unmount, such as a name server. So those end with the driver.
  const users = critical.filter((pod) => !isDriver(pod) && csi?.pods().includes(pod.metadata?.uid ?? ''));
  if (users.length > 0) {
    const leftMilliseconds = endMilliseconds - clock.now();
    await stopSome(options, users, leftMilliseconds * criticalShares.end);
    const last = critical.filter((pod) => !users.includes(pod));
    await within(leftMilliseconds * criticalShares.unmount, unmountEnded(options, last));
  }
  await stopSome(options, critical, endMilliseconds - clock.now());
}

/** Critical pods end last, because others may need them. */
export function isCritical(pod: Pod): boolean {
  return (pod.spec?.priority ?? 0) >= criticalPriority || isDriver(pod);
}

export function isDriver({ spec }: Pod): boolean {
  return (spec?.volumes ?? []).some(({ hostPath }) => hostPath?.path.includes('/plugins_registry'));
}

/** @param later the pods that have not been told to end yet */
async function unmountEnded({ engine, csi, clock }: StopPodsOptions, later: readonly Pod[]): Promise<void> {
  const unmount = async (uid: string): Promise<void> => {
    const filter = { state: { state: cri.containerState.running }, labelSelector: { [podUidLabel]: uid } };
    // A container that has used up its grace period is being killed just now.
    for (let looks = 0; looks < 10; looks += 1) {
      if ((await engine.listContainers({ filter })).containers.length === 0) return await csi?.shutDown(uid);
      await new Promise<void>((resolve) => clock.after(200, resolve));
    }
  };
  const ended = [...new Set(csi?.pods())].filter((uid) =>
    later.every(({ metadata }) => metadata?.uid !== uid),
  );
  await Promise.allSettled([csi?.releaseUnused(), ...ended.map(unmount)]);
}

async function stopSome(
  options: StopPodsOptions,
  pods: readonly Pod[],
  waitMilliseconds: number,
): Promise<void> {
  const { engine, clock, log } = options;
  const ending = new AbortController();
  let left = 0;
  const { promise: allEnded, resolve } = Promise.withResolvers<void>();
  const onChange = (): void => {
    left -= 1;
    if (left === 0) resolve();
  };
  const ends = new ContainerEnds({ engine, clock, log, tell: () => {}, onChange, signal: ending.signal });
  const count = await beginEnds(options, ends, pods, waitMilliseconds);
  left += count;
  if (left > 0) await Promise.race([allEnded, pause(clock, waitMilliseconds, ending.signal)]);
  ending.abort();
}

/** Begins to end the running containers of the pods, and returns their number. */
export async function beginEnds(
  { engine, directories }: Pick<StopPodsOptions, 'engine' | 'directories'>,
  ends: Pick<ContainerEnds, 'end'>,
  pods: readonly Pod[],
  limitMilliseconds: number,
): Promise<number> {
  const state = { state: cri.containerState.running };
  const { containers } = await engine.listContainers({ filter: { state } });
  const running = containers.flatMap((one) => {
    const pod = pods.find(({ metadata }) => metadata?.uid === one.labels[podUidLabel]);
    const { name = '', attempt = 0 } = one.metadata ?? {};
    return pod === undefined ? [] : [{ pod, id: one.id, name, attempt }];
  });
  running.sort((a, b) => endRank(a.pod, a.name) - endRank(b.pod, b.name));
  for (const { pod, id, name, attempt } of running) {
    if (pod.spec?.restartPolicy !== 'Always') rememberStop(directories, pod);
    else if (containerRulesOf(pod, name)) tryToMark(podPathsOf(directories, pod).restartMark(name, attempt));
    const graceSeconds = Number(pod.spec?.terminationGracePeriodSeconds ?? defaultGraceSeconds);
    ends.end({
      pod,
      containerId: id,
      name,
      container: allContainersOf(pod).find((one) => one.name === name) ?? null,
      host: pod.status?.podIP ?? '127.0.0.1',
      graceSeconds: Math.min(graceSeconds, limitMilliseconds / 1000),
      isWholePod: true,
      message: `Stopping container ${name}, because the machine stops`,
    });
  }
  return running.length;
}

function markOf(directories: PodDirectories, pod: Pod): string {
  return path.join(podPathsOf(directories, pod).directory, 'stopped-by-shutdown');
}

/**
 * Marks a pod as interrupted by the shutdown. The pod's program may exit with code 0 after SIGTERM. Without
 * the mark, the pod would then count as successful, although its work is not finished.
 */
function rememberStop(directories: PodDirectories, pod: Pod): void {
  writeFileSync(markOf(directories, pod), '');
}

/** If a shutdown has interrupted the pod, returns the reason for its end. Null if the pod may start again. */
export function endByShutdown(directories: PodDirectories, pod: Pod): PodEnd | null {
  if (pod.spec?.restartPolicy === 'Always' || !existsSync(markOf(directories, pod))) return null;
  const message = 'Pod was terminated in response to imminent node shutdown.';
  return { reason: 'Terminated', message, graceSeconds: null };
}
