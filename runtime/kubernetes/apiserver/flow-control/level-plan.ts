/**
 * Divides the seats of this server among the priority levels, and decides what they may lend to each other.
 * (k8s.io/apiserver/pkg/util/flowcontrol/apf_controller.go, simplified) Pure.
 */
import type { PriorityLevelConfiguration } from '../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type { QueueShape } from './fair-queues.ts';

export interface LevelPlan {
  readonly name: string;
  readonly uid: string;
  readonly isExempt: boolean;
  /** The level's own seats. */
  readonly seats: number;
  /** How many of this level's free seats other levels may use. */
  readonly lendable: number;
  /** How many seats of other levels this level may use in addition to its own. */
  readonly borrowable: number;
  /**
   * Null if requests never wait: an exempt level starts them at once, and any other level without queues
   * refuses them if no seat is free.
   */
  readonly queues: QueueShape | null;
}

const defaultShares = 30;

export function planLevels(
  levels: readonly PriorityLevelConfiguration[],
  totalSeats: number,
): ReadonlyMap<string, LevelPlan> {
  const shares = ({ spec }: PriorityLevelConfiguration): number =>
    spec?.type === 'Exempt'
      ? (spec.exempt?.nominalConcurrencyShares ?? 0)
      : (spec?.limited?.nominalConcurrencyShares ?? defaultShares);
  const allShares = levels.reduce((sum, level) => sum + shares(level), 0);
  const plans = levels.map((level): LevelPlan => {
    const seats = allShares === 0 ? 0 : Math.ceil((totalSeats * shares(level)) / allShares);
    const { type, exempt, limited } = level.spec ?? {};
    const part = type === 'Exempt' ? exempt : limited;
    const lendable = Math.round((seats * (part?.lendablePercent ?? 0)) / 100);
    const borrowingPercent = limited?.borrowingLimitPercent;
    return {
      name: level.metadata?.name ?? '',
      uid: String(level.metadata?.uid ?? ''),
      seats,
      lendable,
      isExempt: type === 'Exempt',
      borrowable: borrowingPercent === undefined ? totalSeats : Math.round((seats * borrowingPercent) / 100),
      queues: queuesOf(level),
    };
  });
  return new Map(plans.map((plan) => [plan.name, plan]));
}

const [defaultQueues, defaultHandSize, defaultLengthLimit] = [64, 8, 50];

function queuesOf({ spec }: PriorityLevelConfiguration): QueueShape | null {
  const response = spec?.limited?.limitResponse;
  if (response?.type !== 'Queue') return null;
  const {
    queues = defaultQueues,
    handSize = defaultHandSize,
    queueLengthLimit = defaultLengthLimit,
  } = response.queuing ?? {};
  return { queues, handSize, lengthLimit: queueLengthLimit };
}

export interface LevelLoad {
  readonly plan: LevelPlan;
  readonly inUse: number;
}

/** Whether a request of a level may start, with the level's own seats or with free ones of other levels. */
export function maySeat(level: LevelLoad, others: readonly LevelLoad[], seats: number): boolean {
  const { plan, inUse } = level;
  // Cap the request's seats at the number that its level has. Otherwise the request would wait for ever.
  const wanted = inUse + Math.min(seats, Math.max(1, plan.seats));
  const all = [level, ...others];
  const total = all.reduce((sum, one) => sum + one.plan.seats, 0);
  const used = all.reduce((sum, one) => sum + one.inUse, 0);
  // Wait if other levels still use seats of this level: a lent seat comes back only when its request ends.
  // But a level without running requests may always start one request.
  if (wanted <= plan.seats) return used - inUse + wanted <= total || inUse === 0;
  if (wanted - plan.seats > plan.borrowable) return false;
  const offered = others.reduce(
    (sum, one) => sum + Math.max(0, Math.min(one.plan.lendable, one.plan.seats - one.inUse)),
    0,
  );
  const borrowed = others.reduce((sum, one) => sum + Math.max(0, one.inUse - one.plan.seats), 0);
  return borrowed + wanted - plan.seats <= offered;
}
