/** Gives a site time to reach its promised state, and fails the history if it does not. */
import { versionKinds } from '../history/plan.ts';
import type { Site } from '../models/site.ts';
import { findShortfall } from './recovery.ts';

/** The limits after the last restart, and after the last fault. The rollout's clock makes hours of them. */
const limitSeconds = { calm: 200, atMost: 600 };
/** A rollout can rest and then go on, so a site without the newest version must keep its state this long. */
const restMilliseconds = 40 * 60_000;

/** @param lasting the faults that have not ended */
export async function awaitRecovery(site: Site, lasting: ReadonlySet<unknown>): Promise<void> {
  const { world, journal, publisher, pace } = site;
  let lackedAt = pace.now();
  for (let waited = 0; ;) {
    const pauseSeconds = Math.min(8, 2 + waited / 10);
    const before = world.now;
    await site.sleep(pauseSeconds);
    const wasFaulty = lasting.size > 0 || site.darkUntil > before;
    const shortfall = wasFaulty ? null : await findShortfall(site);
    waited = wasFaulty || lasting.size > 0 ? 0 : waited + pauseSeconds;
    const isFinal = publisher.newest.fate === 'wanted' && versionKinds[publisher.newest.kind];
    if (waited === 0 || shortfall !== null) lackedAt = pace.now();
    else if (isFinal || pace.now() - lackedAt > restMilliseconds)
      return journal.tell('the site is as promised');
    const calm = Math.min(waited, (world.now - site.disturbances.lastAt) / 1000);
    if (shortfall === null || (calm < limitSeconds.calm && waited < limitSeconds.atMost)) continue;
    const status = await site.machines[0]!.ask('status', {}).catch(() => null);
    for (const warning of status?.warnings ?? []) journal.tell(`trivet status: ${warning}`);
    journal.fail(...shortfall);
  }
}
