/**
 * Priority and fairness: limits how many requests run at a time on this server, and decides which is next.
 * Requests that cannot wait are refused. (k8s.io/apiserver/pkg/util/flowcontrol)
 */

import type {
  FlowSchema,
  PriorityLevelConfiguration,
} from '../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type { UserInfo } from '../../api/user.ts';
import {
  mandatoryFlowSchemas,
  mandatoryPriorityLevels,
  suggestedFlowSchemas,
  suggestedPriorityLevels,
} from '../kinds/flowcontrol/default-objects.ts';
import type { FlowMeter, FlowNames, Refusal } from '../metrics/flow-metrics.ts';
import type { RequestInfo } from '../request/request-info.ts';
import { createFairQueues, type FairQueues, type QueueEntry } from './fair-queues.ts';
import { type LevelPlan, maySeat, planLevels } from './level-plan.ts';
import { type Flow, flowOf, sortSchemas } from './match-flow.ts';
import { hashFlow } from './shuffle-shard.ts';

export interface FlowControlOptions {
  /** The number of seats for all requests that run at the same time. */
  readonly totalSeats: number;
  readonly maxWaitMilliseconds: number;
  readonly nowMilliseconds: () => number;
  /**
   * Calls `run` after `milliseconds`.
   * @returns a function that cancels the call
   */
  readonly after: (milliseconds: number, run: () => void) => () => void;
  /** Counts the waiting, the running and the refused requests. */
  readonly meter?: FlowMeter;
}

export interface Ticket {
  readonly isAdmitted: boolean;
  /** Headers for the answer. A refused request gets them too. */
  readonly headers: Readonly<Record<string, string>>;
  /** Call this at the end of the request. Further calls have no effect. */
  readonly release: () => void;
}

export interface FlowControl {
  /**
   * Replaces the configuration. Waiting requests stay in their queues. Mandatory objects that are missing are
   * added.
   */
  readonly configure: (schemas: readonly FlowSchema[], levels: readonly PriorityLevelConfiguration[]) => void;
  /**
   * Resolves when the request may run or is refused. Never rejects.
   * @param seats the number of seats that the request takes.
   * @param signal aborted when the client disconnects
   */
  readonly enter: (user: UserInfo, info: RequestInfo, seats: number, signal: AbortSignal) => Promise<Ticket>;
}

interface Level {
  plan: LevelPlan;
  inUse: number;
  queues: FairQueues | null;
  /** The settings with which `queues` was created. */
  queueSettings: LevelPlan['queues'];
}

export function openFlowControl(options: FlowControlOptions): FlowControl {
  const levels = new Map<string, Level>();
  let schemas: readonly FlowSchema[] = [];
  const serve = (): void => {
    for (const level of levels.values()) startNext(levels, level);
  };
  const configure: FlowControl['configure'] = (given, givenLevels) => {
    schemas = sortSchemas(withMandatory(given, mandatoryFlowSchemas));
    const plans = planLevels(withMandatory(givenLevels, mandatoryPriorityLevels), options.totalSeats);
    applyPlans(levels, plans);
    options.meter?.configured([...plans.values()]);
    serve();
  };
  configure(suggestedFlowSchemas, suggestedPriorityLevels);
  return {
    configure,
    enter: async (user, info, seats, signal) => {
      const flow = flowOf(schemas, user, info);
      const level = levels.get(flow?.level ?? '') ?? (levels.get('catch-all') as Level);
      const headers = headersOf(flow, level);
      const width = Math.min(seats, Math.max(1, level.plan.seats));
      const names = { schema: flow?.schema.metadata?.name ?? '', level: level.plan.name };
      const started = level.plan.isExempt
        ? () => {}
        : await metered(options, names, () =>
            waitForTurn(options, { levels, level, flow, width, signal, serve }),
          );
      if (typeof started === 'string') return { isAdmitted: false, headers, release: () => {} };
      options.meter?.running(names, 1, width);
      const release = once(() => {
        options.meter?.running(names, -1, width);
        started();
      });
      return { isAdmitted: true, headers, release };
    },
  };
}

type Outcome = (() => void) | Refusal;

/** Reports to the meter when a request starts and stops waiting, and if it is refused. */
async function metered(
  { meter }: FlowControlOptions,
  names: FlowNames,
  wait: () => Promise<Outcome>,
): Promise<Outcome> {
  meter?.waiting(names, 1);
  const outcome = await wait();
  meter?.waiting(names, -1);
  if (typeof outcome === 'string') meter?.refused(names, outcome);
  return outcome;
}

function withMandatory<Item extends FlowSchema | PriorityLevelConfiguration>(
  given: readonly Item[],
  mandatory: readonly Item[],
): readonly Item[] {
  const there = new Set(given.map(({ metadata }) => metadata?.name));
  return [...given, ...mandatory.filter(({ metadata }) => !there.has(metadata?.name))];
}

function applyPlans(levels: Map<string, Level>, plans: ReadonlyMap<string, LevelPlan>): void {
  for (const [name, level] of levels) {
    // A removed level stays while it has requests. A later call deletes it.
    if (!plans.has(name) && level.inUse === 0 && (level.queues?.waiting() ?? 0) === 0) levels.delete(name);
  }
  for (const [name, plan] of plans) {
    // Reuse the existing `Level` object, because running requests will return their seats to that object.
    const level = levels.get(name) ?? { plan, inUse: 0, queues: null, queueSettings: null };
    level.plan = plan;
    renewQueues(level);
    levels.set(name, level);
  }
}

/** Applies new queue settings, but only when no request waits in the old queues. */
function renewQueues(level: Level): void {
  const { queues: settings } = level.plan;
  const isSame = JSON.stringify(level.queueSettings) === JSON.stringify(settings);
  if (isSame || (level.queues?.waiting() ?? 0) > 0) return;
  level.queues = settings === null ? null : createFairQueues(settings);
  level.queueSettings = settings;
}

interface Turn {
  readonly levels: Map<string, Level>;
  readonly level: Level;
  readonly flow: Flow | null;
  readonly width: number;
  readonly signal: AbortSignal;
  /** Starts the waiting requests for which there are seats now. */
  readonly serve: () => void;
}

/** @returns a function to call at the end of the request, or the reason if it is refused */
async function waitForTurn(options: FlowControlOptions, turn: Turn): Promise<Outcome> {
  const { levels, level, flow, width, signal, serve } = turn;
  renewQueues(level);
  const end = (): void => {
    level.inUse -= width;
    serve();
  };
  if (level.queues === null) {
    if (!maySeat(level, others(levels, level), width)) return 'concurrency-limit';
    level.inUse += width;
    return end;
  }
  const queues = level.queues;
  return await new Promise((resolve) => {
    let entry: QueueEntry | null = null;
    let isSettled = false;
    let stop = (): void => {};
    const settle = (outcome: Outcome): void => {
      isSettled = true;
      stop();
      signal.removeEventListener('abort', giveUp);
      resolve(outcome);
    };
    const giveUp = (): void => {
      entry?.leave();
      settle(signal.aborted ? 'cancelled' : 'time-out');
    };
    const start = (finish: (milliseconds: number) => void): void => {
      const beganMilliseconds = options.nowMilliseconds();
      settle(() => {
        finish(options.nowMilliseconds() - beganMilliseconds);
        end();
      });
    };
    const hash = hashFlow(flow?.schema.metadata?.name ?? '', flow?.distinguisher ?? '');
    entry = signal.aborted ? null : queues.add(hash, { seats: width, start });
    if (entry === null) return settle(signal.aborted ? 'cancelled' : 'queue-full');
    startNext(levels, level);
    // Most requests start at once, and need no timer.
    if (isSettled) return;
    stop = options.after(options.maxWaitMilliseconds, giveUp);
    signal.addEventListener('abort', giveUp);
  });
}

function startNext(levels: Map<string, Level>, level: Level): void {
  const { queues } = level;
  for (let next = queues?.peek() ?? null; next !== null; next = queues?.peek() ?? null) {
    if (queues === null || !maySeat(level, others(levels, level), next.seats)) return;
    level.inUse += next.seats;
    next.start(queues.take());
  }
}

function others(levels: ReadonlyMap<string, Level>, level: Level): readonly Level[] {
  return [...levels.values()].filter((one) => one !== level);
}

function headersOf(flow: Flow | null, { plan }: Level): Ticket['headers'] {
  return {
    'x-kubernetes-pf-flowschema-uid': String(flow?.schema.metadata?.uid ?? ''),
    'x-kubernetes-pf-prioritylevel-uid': plan.uid,
  };
}

function once(run: () => void): () => void {
  let isOver = false;
  return () => {
    if (isOver) return;
    isOver = true;
    run();
  };
}
