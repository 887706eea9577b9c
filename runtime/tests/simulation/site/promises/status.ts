/** Promises 6 and 7: compares what the agents say and arm with the true state of the site. */
import { anyMachine } from '../history/operator.ts';
import type { Version } from '../models/publisher.ts';
import type { Machine, Site } from '../models/site.ts';

/** The time in which the members must notice a change. */
const noticeMilliseconds = 30_000;
/** A machine may arm a version by what it has read this long ago. */
const armingMilliseconds = 5_000;

export function watchStatus(site: Site): void {
  void site.every(10, () => checkAvailability(site));
  if (site.plan.hasApplication) watchOnline(site);
  if (site.plan.versions.length === 0) return;
  const told = new Map<string, string>();
  void site.every(5, () => checkVerdicts(site, told));
  site.on('armed', (machine, version) => checkHolds(machine, version, armingMilliseconds));
  void site.every(5, () => {
    for (const machine of isSteady(site) && hasNoFault(site) ? site.machines : []) {
      const { state, version } = machine.slots.status().other;
      if (state === 'trial') checkHolds(machine, site.publisher.version(version!), noticeMilliseconds);
    }
  });
}

function isSteady({ world, disturbances }: Site): boolean {
  return world.now - disturbances.lastAt > noticeMilliseconds;
}

function hasNoFault({ machines, brokenLinks }: Site): boolean {
  return brokenLinks.size === 0 && machines.every(({ agent, disk }) => agent?.running && !disk.isFull);
}

function checkHolds({ site, name }: Machine, version: Version, graceMilliseconds: number): void {
  for (const [order, since] of version.holds)
    if (site.world.now - since > graceMilliseconds)
      site.journal.fail(
        '6: a held version does not start',
        `${name} would start version ${version.name} despite the ${order}`,
      );
}

async function checkAvailability(site: Site): Promise<void> {
  if (!isSteady(site) || hasNoFault(site)) return;
  const machine = anyMachine(site);
  const status = await machine.ask('status', {}).catch(() => null);
  if (status === null || !isSteady(site)) return;
  const running = site.machines.filter(({ agent }) => agent !== null).map(({ name }) => name);
  const ghost = status.nodes.find(({ name, online }) => online && !running.includes(name));
  if (ghost !== undefined)
    site.journal.fail('7: the status is true', `${machine.name} shows ${ghost.name} as online`);
  const isOnlyPowerLost = site.brokenLinks.size === 0 && site.machines.every(({ disk }) => !disk.isFull);
  if (isOnlyPowerLost && status.nodes.filter(({ online }) => online).length >= 3 && !status.highAvailability)
    site.journal.fail(
      '5: the site recovers by itself',
      `no machine replaces the lost voter: ${status.reason}`,
    );
  if (status.highAvailability && running.length < 3)
    site.journal.fail(
      '7: the status is true',
      `${machine.name} reports high availability with only ${running.join(', ')}`,
    );
}

/** Controllers act on the leader's list of members, so it must not lose a machine that has had no fault. */
function watchOnline(site: Site): void {
  const faultyAt = new Map<Machine, number>();
  void site.every(1, () => {
    const { now } = site.world;
    for (const machine of site.machines) {
      const { agent, disk, isShuttingDown } = machine;
      if (
        !agent?.services ||
        disk.isFull ||
        isShuttingDown ||
        site.brokenLinks.size > 0 ||
        !machine.reaches(machine)
      )
        faultyAt.set(machine, now);
    }
    const sound = site.machines.filter((one) => now - (faultyAt.get(one) ?? now) > noticeMilliseconds);
    for (const { name: observer, agent } of sound)
      for (const { id, name, isOnline } of agent?.services?.members.known() ?? [])
        if (!isOnline && sound.some((one) => one.agent?.services?.credentials().nodeId === id))
          site.journal.fail('7: the status is true', `${observer} counts ${name} as offline`);
  });
}

/** @param told the last outcome of each release in the history */
async function checkVerdicts(site: Site, told: Map<string, string>): Promise<void> {
  const answer = await anyMachine(site)
    .ask('update.release', { action: 'status' })
    .catch(() => null);
  for (const { origin, outcome, reason, unrepaired } of answer?.lists[0]?.verdicts ?? []) {
    const version = site.publisher.version(origin.split(' ')[1] ?? '1');
    const { name } = version;
    if (told.get(origin) !== outcome && name !== '1')
      site.journal.tell(`release ${name}: ${outcome}. ${reason}`);
    told.set(origin, outcome);
    if (outcome === 'passed' && name !== '1' && !site.served.has(version))
      site.journal.fail('7: the status is true', `release ${name} has passed, although it has never served`);
    if (outcome === 'undone' && !unrepaired && version.kind.includes('blocks') && isBlocked(site))
      site.journal.fail(
        '7: the status is true',
        `release ${name} is called undone, but still blocks the page`,
      );
  }
}

/** A machine with a fault may only have missed the end of the policy. */
function isBlocked(site: Site): boolean {
  const containers = site.machines.flatMap((machine) => [...machine.containers.values()]);
  return isSteady(site) && hasNoFault(site) && containers.some((one) => one.isBlocked);
}
