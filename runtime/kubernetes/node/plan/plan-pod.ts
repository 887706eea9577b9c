/**
 * Plans the next steps for one pod of this node. `run-pods.ts` carries them out one after the other. Then it
 * observes and plans the pod again, until nothing is left to do. (pkg/kubelet/kuberuntime: computePodActions)
 * Pure.
 */

import { containerRulesOf } from '../../api/docker-rules.ts';
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isStopped } from '../../api/service-commands.ts';
import { fixedAmounts } from '../resize/pod-size.ts';
import {
  allContainersOf,
  isSidecar,
  lastRun,
  newestSandbox,
  type ObservedContainer,
  type ObservedPod,
  roleOf,
} from './observed.ts';
import { isInitDone, isOver } from './phase.ts';
import { type EndAction, planAskedEnd, planEnd } from './plan-end.ts';
import { planLeftovers, type RemovalAction } from './plan-leftovers.ts';
import { planRestartAll, type SupersedeAction } from './plan-restart-all.ts';
import { backOffLeft, mayRestart, restartPolicyOf, shortRunsBefore } from './restarts.ts';

export type PodAction =
  | EndAction
  | RemovalAction
  | SupersedeAction
  | { readonly kind: 'applySize' }
  /** Updates the files in the volumes of a running pod. */
  | { readonly kind: 'refreshVolumes' }
  | { readonly kind: 'startSandbox'; readonly attempt: number }
  | {
      readonly kind: 'startContainer';
      readonly container: Container;
      /** The ID of the sandbox in which the container runs. */
      readonly sandboxId: string;
      readonly restarts: number;
      readonly shortRuns: number;
    };

export interface PodPlan {
  readonly actions: readonly PodAction[];
  /** Milliseconds until the pod must be planned again, even without a change. Null: only after a change. */
  readonly againInMilliseconds: number | null;
}

const nothing: PodPlan = { actions: [], againInMilliseconds: null };
/** How often a deferred resize looks for room. */
const deferredMilliseconds = 2_000;

export function planPod(seen: ObservedPod): PodPlan {
  if (isOver(seen)) return { actions: planEnd(seen), againInMilliseconds: null };
  const running = seen.containers.filter(({ state }) => state === 'running');
  if (isStopped(seen.pod)) return { actions: planAskedEnd(running, seen.pod), againInMilliseconds: null };
  const sandbox = newestSandbox(seen);
  const { againInMilliseconds: pauseMilliseconds = 0 } = seen.problems.get('') ?? {};
  if (pauseMilliseconds > 0 && sandbox?.isReady !== true)
    return { actions: [], againInMilliseconds: pauseMilliseconds };
  if (sandbox === null) return { actions: [{ kind: 'startSandbox', attempt: 0 }], againInMilliseconds: null };
  if (!sandbox.isReady) {
    // Stop the old sandbox first, because its containers may still run and it still has an address.
    return {
      actions: [
        { kind: 'stopSandbox', sandboxId: sandbox.id },
        { kind: 'startSandbox', attempt: sandbox.attempt + 1 },
      ],
      againInMilliseconds: null,
    };
  }
  if (needsNewNetwork(seen, sandbox.id)) {
    const ends = planAskedEnd(running, seen.pod);
    const stop = { kind: 'stopSandbox', sandboxId: sandbox.id } as const;
    return { actions: ends.length > 0 ? ends : [stop], againInMilliseconds: null };
  }
  const restartAll = planRestartAll(seen, sandbox.id);
  const plans: readonly PodPlan[] = [
    planResize(seen),
    ...(restartAll ? [restartAll] : planContainers(seen, seen.pod.spec ?? { containers: [] }, sandbox.id)),
    { actions: planLeftovers(seen), againInMilliseconds: null },
    // Refresh the volumes last, because a refresh fails while the API does not answer, and containers must
    // start even then.
    planRefresh(seen, sandbox.id),
  ];
  const again = [
    seen.deadlineInMilliseconds,
    ...plans.map(({ againInMilliseconds }) => againInMilliseconds),
  ].filter((one) => one !== null);
  return {
    actions: plans.flatMap(({ actions }) => actions),
    againInMilliseconds: again.length === 0 ? null : Math.min(...again),
  };
}

/** As under Docker, a program must not find the links and routes that its last run has made. */
function needsNewNetwork({ pod, containers }: ObservedPod, sandboxId: string): boolean {
  return allContainersOf(pod).some(({ name }) => {
    const run = containerRulesOf(pod, name)?.needsNewNetwork ? lastRun(containers, name) : null;
    if (run?.sandboxId !== sandboxId || run.state !== 'exited' || !mayRestart(pod, run)) return false;
    return run.isSuperseded === true || backOffLeft(pod, run) === 0;
  });
}

/** The new size waits for the containers that must restart, because they may not fit into it. */
function planResize(seen: ObservedPod): PodPlan {
  const { due = null, postponed } = seen.sizing ?? {};
  if (due === null)
    return {
      actions: [],
      againInMilliseconds: postponed?.reason === 'Deferred' ? deferredMilliseconds : null,
    };
  if (due.inMilliseconds > 0) return { actions: [], againInMilliseconds: due.inMilliseconds };
  const waits = allContainersOf(seen.pod).some((one) =>
    isResized(seen, one, lastRun(seen.containers, one.name)),
  );
  return waits ? nothing : { actions: [{ kind: 'applySize' }], againInMilliseconds: null };
}

/** Whether the run has other amounts of a resource whose `resizePolicy` is `RestartContainer`. */
function isResized(
  { pod, sizing }: ObservedPod,
  container: Container,
  run: ObservedContainer | null,
): boolean {
  const wanted = fixedAmounts(pod, container);
  return !!sizing?.due && wanted !== '' && run?.state === 'running' && run.fixedAmounts !== wanted;
}

function planRefresh({ containers, refreshInMilliseconds }: ObservedPod, sandboxId: string): PodPlan {
  const isRunning = containers.some((one) => one.state === 'running' && one.sandboxId === sandboxId);
  if (!isRunning || refreshInMilliseconds !== 0)
    return { actions: [], againInMilliseconds: isRunning ? refreshInMilliseconds : null };
  return { actions: [{ kind: 'refreshVolumes' }], againInMilliseconds: null };
}

/**
 * Plans the containers in their order. Init containers run one after the other, before the other containers.
 * Sidecars keep running while later containers start. Ephemeral containers wait for no other container.
 */
function planContainers(seen: ObservedPod, spec: PodSpec, sandboxId: string): readonly PodPlan[] {
  const { initContainers = [], containers, ephemeralContainers = [] } = spec;
  const plans = ephemeralContainers.map((container) => planOnce(seen, container, sandboxId));
  const reached = [...initContainers, ...containers].findLastIndex(
    ({ name }) => runIn(seen, name, sandboxId) !== null,
  );
  for (const [index, container] of initContainers.entries()) {
    // Initialization never goes back: once a later container has started, a failing sidecar blocks nothing.
    const isDone = index < reached || isInitDone(seen, container);
    if (!isDone || isSidecar(container)) plans.push(planContainer(seen, container, sandboxId));
    if (!isDone) return plans;
  }
  for (const container of containers) {
    const plan = planOnce(seen, container, sandboxId);
    plans.push(plan);
    // Start the next container only after this one's `postStart` hook, because users rely on this order.
    if (isStarting(seen, container, plan, runIn(seen, container.name, sandboxId))) return plans;
  }
  return plans;
}

/** Plans a container. If it has already finished, it does not start again, not even in a new sandbox. */
function planOnce(seen: ObservedPod, container: Container, sandboxId: string): PodPlan {
  const last = lastRun(seen.containers, container.name);
  const isDone = last?.state === 'exited' && !mayRestart(seen.pod, last);
  return isDone ? nothing : planContainer(seen, container, sandboxId);
}

function planContainer(seen: ObservedPod, container: Container, sandboxId: string): PodPlan {
  const run = runIn(seen, container.name, sandboxId);
  // If its start ended just now, the removal would kill the program.
  if (run?.state === 'created' && run.mayStartWithinMilliseconds !== undefined)
    return { actions: [], againInMilliseconds: run.mayStartWithinMilliseconds };
  if (run === null || run.state === 'created') return planStart(seen, container, sandboxId);
  if (run.state === 'running') return planRunning(seen, container, run);
  if (!mayRestart(seen.pod, run)) return nothing;
  const left = backOffLeft(seen.pod, run);
  return left > 0 ? { actions: [], againInMilliseconds: left } : planStart(seen, container, sandboxId);
}

function planStart(seen: ObservedPod, container: Container, sandboxId: string): PodPlan {
  const problem = seen.problems.get(container.name);
  if (problem !== undefined && problem.againInMilliseconds > 0)
    return { actions: [], againInMilliseconds: problem.againInMilliseconds };
  const before = lastRun(seen.containers, container.name);
  // If there is a new sandbox, the container probably ended because the old sandbox stopped. So start the
  // container without a back-off.
  const isNewSandbox = before !== null && before.sandboxId !== sandboxId;
  // A restart of the agent or the engine has interrupted the start. The container has not run yet.
  if (before?.state === 'created' && !isNewSandbox) {
    const { id: containerId, restarts, shortRuns } = before;
    const start = { kind: 'startContainer', container, sandboxId, restarts, shortRuns } as const;
    return { actions: [{ kind: 'removeContainer', containerId }, start], againInMilliseconds: null };
  }
  return {
    actions: [
      {
        kind: 'startContainer',
        container,
        sandboxId,
        restarts: before === null ? 0 : before.restarts + 1,
        shortRuns:
          before === null || (isNewSandbox && !containerRulesOf(seen.pod, container.name)?.needsNewNetwork)
            ? 0
            : shortRunsBefore(seen.pod, before),
      },
    ],
    againInMilliseconds: null,
  };
}

/**
 * Ends a container if its liveness probe or its `postStart` hook has failed, if its image was changed in the
 * pod, or if its device is gone. A new image starts under every restart policy, but does not interrupt an
 * init container.
 */
function planRunning(seen: ObservedPod, container: Container, run: ObservedContainer): PodPlan {
  const { image = '' } = container;
  const cause =
    seen.probes.get(run.id)?.alive === false
      ? 'probeFailed'
      : seen.startHooks.get(run.id) === 'failed'
        ? 'hookFailed'
        : run.wantedImage !== image && roleOf(seen.pod, run.name) !== 'init'
          ? 'imageChanged'
          : isResized(seen, container, run)
            ? 'resized'
            : run.hasLostDevice
              ? 'deviceLost'
              : null;
  if (cause === null) return nothing;
  const mustRestart =
    cause === 'imageChanged' ||
    cause === 'resized' ||
    ((cause === 'probeFailed' || cause === 'deviceLost') && restartPolicyOf(seen.pod, run.name) !== 'Never');
  return {
    actions: [{ kind: 'endContainer', containerId: run.id, name: run.name, cause, mustRestart }],
    againInMilliseconds: null,
  };
}

/** Returns whether the container has a `postStart` hook that has not succeeded yet. */
function isStarting(
  { startHooks }: ObservedPod,
  { lifecycle }: Container,
  plan: PodPlan,
  run: ObservedContainer | null,
): boolean {
  if (lifecycle?.postStart === undefined) return false;
  if (run !== null && (run.state === 'created' || startHooks.has(run.id))) return true;
  return plan.actions.some(({ kind }) => kind === 'startContainer');
}

function runIn({ containers }: ObservedPod, name: string, sandboxId: string): ObservedContainer | null {
  const run = lastRun(
    containers.filter((one) => one.sandboxId === sandboxId),
    name,
  );
  return run?.isSuperseded ? null : run;
}
