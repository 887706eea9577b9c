/** Gives a site time to reach its promised state, and fails the history if it does not. */
import { versionKinds } from '../history/plan.ts';
import type { Site } from '../models/site.ts';
import { findShortfall } from './recovery.ts';

/** For the rollout, whose clock skips, these seconds are more than a day. */
const limitSeconds = { members: 200, updates: 500 };
/** A rollout can rest and then go on, so a site without the newest version must keep its state this long. */
const restMilliseconds = 40 * 60_000;

/** @param lasting the faults that have not ended */
export async function awaitRecovery(site: Site, lasting: ReadonlySet<unknown>): Promise<void> {
  const { world, journal, publisher, pace } = site;
  const limit = limitSeconds[publisher.versions.length > 1 ? 'updates' : 'members'];
  let lackedAt = pace.now();
  for (let waited = 0; ; ) {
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
    if (shortfall === null || waited < limit) continue;
    const status = await site.machines[0]!.ask('status', {}).catch(() => null);
    for (const warning of status?.warnings ?? []) journal.tell(`trivet status: ${warning}`);
    journal.fail(...shortfall);
  }
}
