/** Promise 8, for the cluster's own clock and for the date on which the members agree. */
import { threadState } from '../host/thread-state.ts';
import { type Site, thisMachine } from '../models/site.ts';
import { firstDate } from '../world/world.ts';

/** The leader tells whole seconds, and its answers take time. */
const toleranceSeconds = 4;
/** A leader that has just started needs a member's report to learn the time. */
const maxLateAnswers = 5;
/** The cluster need not count a longer time in which a member has had no leader. */
const maxGapSeconds = 300;
const dateToleranceMilliseconds = 150_000;

/** `offset` is the highest time that this agent has heard, minus the true time. */
const heard = threadState(() => ({ offset: -Infinity, at: 0, disturbances: 0, lateAnswers: 0 }));

export function watchTime(site: Site): void {
  site.on('heardTime', (seconds) => checkClusterTime(site, seconds));
  const clockErrors = new Set([0]);
  if (site.plan.faults.includes('clockStep')) void site.every(0.5, () => checkDates(site, clockErrors));
}

function checkClusterTime({ world, disturbances, journal }: Site, seconds: number): void {
  const [own, now] = [heard(), world.now / 1000];
  // Each new leader may round the time down.
  const expected =
    now - own.at > maxGapSeconds ? -Infinity : own.offset - (disturbances.count - own.disturbances);
  const lost = expected - (seconds - now);
  own.lateAnswers = lost > toleranceSeconds ? own.lateAnswers + 1 : 0;
  Object.assign(own, {
    offset: Math.max(expected, seconds - now),
    at: now,
    disturbances: disturbances.count,
  });
  if (own.lateAnswers > maxLateAnswers)
    journal.fail(
      '8: time goes on',
      `${thisMachine().name} hears that the cluster's clock has lost ${Math.round(lost)} s`,
    );
}

/** A member may follow wrong clocks, but it must not use a date that no clock has ever shown. */
function checkDates({ machines, world, journal }: Site, clockErrors: Set<number>): void {
  for (const { name, agent, clockErrorMilliseconds } of machines) {
    clockErrors.add(clockErrorMilliseconds);
    agent?.after(0, () => {
      const date = agent.services?.clock.wallNow() ?? firstDate + world.now;
      if (
        [...clockErrors].every(
          (error) => Math.abs(firstDate + world.now + error - date) > dateToleranceMilliseconds,
        )
      )
        journal.fail(
          '8: time goes on',
          `${name} uses the date ${new Date(date).toISOString()}, which no clock has shown`,
        );
    });
  }
}
