/**
 * Measures the times of a phase with the leader's monotonic clock. The sums are stored from time to time, and
 * the next leader continues them. So a limit can expire late, but never early. Pure.
 */
import type { RolloutObservation } from './observation.ts';
import { conditionOf } from './plan-settle.ts';
import { leftVersion } from './second-round.ts';
import { departureOf, type RolloutState, type Times } from './state.ts';

/** A longer gap between two looks was a time without a quorum, about which nothing is known. */
const maxGapMilliseconds = 60_000;
/** The sums are stored when one has changed by this time. */
const storeMilliseconds = 15_000;
/** Above this, a sum must change by a twentieth, so that a wait of days writes little. */
const longMilliseconds = 7_500_000;

export class Stopwatch {
  #last: { readonly key: string; readonly times: Times; readonly atMilliseconds: number } | null = null;

  /** Adds the times to an observation. */
  measure(look: Omit<RolloutObservation, 'phaseMilliseconds'>, atMilliseconds: number): RolloutObservation {
    const key = keyOf(look.state);
    const { stopwatch } = look.state;
    const stored = { times: stopwatch?.key === key ? stopwatch.times : {}, atMilliseconds };
    const last = this.#last?.key === key ? this.#last : stored;
    const gap = Math.round(Math.min(atMilliseconds - last.atMilliseconds, maxGapMilliseconds));
    const times = advance(last.times, gap, { ...look, phaseMilliseconds: 0 });
    this.#last = { key, times, atMilliseconds };
    return { ...look, times, phaseMilliseconds: times.phase ?? 0 };
  }

  /** Returns the planned state with the times that must be stored. */
  record(state: RolloutState): RolloutState {
    if (this.#last?.key !== keyOf(state)) return { ...state, stopwatch: null };
    const { key, times } = this.#last;
    const isDue = Object.entries(times).some(([name, now]) => {
      const stored = state.stopwatch?.times[name as keyof Times] ?? 0;
      return Math.abs(now - stored) >= (stored < longMilliseconds ? storeMilliseconds : stored / 20);
    });
    return isDue ? { ...state, stopwatch: { key, times } } : state;
  }
}

function keyOf(state: RolloutState): string {
  const departure = departureOf(state);
  const { node, version, phase } = departure ?? {};
  const isLeaving = (departure?.phase === 'drain' && departure.isLeaving) || '';
  return [node, version, phase, isLeaving, state.turn === null, state.retrying !== null].join();
}

function advance(before: Times, gap: number, observation: RolloutObservation): Times {
  const { state } = observation;
  const { phase = 0, retry = 0, healthy = 0, regressed = 0, offline = 0, doubt = 0 } = before;
  const times = {
    ...(departureOf(state) !== null && { phase: phase + gap }),
    ...(state.retrying !== null && { retry: retry + gap }),
    ...(departureOf(state) === null && leftVersion(observation) !== undefined && { doubt: doubt + gap }),
  };
  if (state.turn?.phase !== 'settle') return times;
  const { kind } = conditionOf(observation, state.turn);
  const change = { regressed: gap, healthy: -gap, pending: 0, unknown: 0, excused: -regressed, offline: 0 }[
    kind
  ];
  return {
    ...times,
    healthy: kind === 'offline' || kind === 'excused' ? 0 : healthy + (kind === 'healthy' ? gap : 0),
    regressed: Math.max(0, regressed + change),
    offline: kind === 'offline' ? offline + gap : 0,
  };
}
