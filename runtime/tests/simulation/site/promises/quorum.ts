/** Promise 5: an update never restarts a machine without which the others would have no quorum. */
import type { Site } from '../models/site.ts';

/** The time in which a rollout must notice that a machine is off. */
const noticeMilliseconds = 15_000;

export function watchQuorum(site: Site): void {
  site.on('plannedRestart', (machine) => {
    const { members = [] } = machine.agent?.services?.members.cluster() ?? {};
    const voters = members.filter(({ role }) => role === 'voter').map(({ name }) => name);
    const off = site.machines
      .filter(({ offSince }) => site.world.now - (offSince ?? Infinity) > noticeMilliseconds)
      .map(({ name }) => name);
    const left = voters.filter((name) => name !== machine.name && !off.includes(name));
    if (voters.length >= 3 && left.length <= voters.length / 2)
      site.journal.fail(
        '5: the site recovers by itself',
        `${machine.name} restarts and ends the quorum, while ${off.join(', ')} is off`,
      );
  });
}
