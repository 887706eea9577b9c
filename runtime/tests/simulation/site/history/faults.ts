/** The faults and interventions of a history. Each resolves when it is over, and they can overlap. */
import { pick } from '../../../../raft/testing/seeded-random.ts';
import { cutPower, failoverSeconds, killAgent, restorePower } from '../models/power.ts';
import type { Machine, Site } from '../models/site.ts';
import type { Computer } from '../world/world.ts';
import { durationText } from './journal.ts';
import { changeMembers, grow, recover, remove, replace } from './membership.ts';
import { anyMachine, doubtVersions, hold, restartDatabase, rollBack, withdraw } from './operator.ts';
import type { FaultKind } from './plan.ts';

const [hour, day, year] = [3_600, 86_400, 365 * 86_400];

export const faults: Readonly<Record<FaultKind, (site: Site) => Promise<void> | void>> = {
  powerCut: (site) => powerCut(anyMachine(site)),
  blackout: (site) => blackout(site, spread(site, 1, 200 * day)),
  nights: async (site) => {
    await blackout(site, 10 * hour);
    await site.sleep(site.world.between(10, 60));
    await blackout(site, 10 * hour);
  },
  crash: (site) => {
    const machine = anyMachine(site);
    site.journal.tell(`the agent of ${machine.name} is killed`);
    killAgent(machine);
  },
  isolation: (site) => {
    const some = [...new Set([anyMachine(site), ...(site.machines.length > 3 ? [anyMachine(site)] : [])])];
    return separate(site, some, [
      ...site.machines.filter((one) => !some.includes(one)),
      site.publisher.computer,
    ]);
  },
  brokenLink: async (site) => {
    const one = anyMachine(site);
    const others = site.machines.filter((other) => other !== one);
    if (others.length > 0) await separate(site, [one], [pick(site.world.random, others)]);
  },
  lostUplink: (site) => separate(site, site.machines, [site.publisher.computer]),
  clockStep,
  fullDisk: async (site) => {
    const { disk, name } = anyMachine(site);
    disk.isFull = true;
    site.disturb(failoverSeconds);
    await last(site, `the disk of ${name} is full`);
    disk.isFull = false;
    // A trial cannot tell whether its release has filled the disk.
    doubtVersions(site);
    site.disturb(15);
  },
  replacement: (site) => changeMembers(site, replace),
  recovery: (site) => changeMembers(site, recover),
  growth: (site) => changeMembers(site, grow),
  pause: (site) => hold(site, 'pause', () => last(site, 'updates are paused')),
  pin: (site) => hold(site, 'pin', () => last(site, 'the previous version is pinned')),
  withdrawal: withdraw,
  rollback: (site) => rollBack(site, 'rollback'),
  dataRollback: (site) => rollBack(site, 'rollback --with-data'),
  rolloutRestart: restartDatabase,
  removal: (site) => changeMembers(site, remove),
  lostAgent,
};

export async function powerCut(machine: Machine, longChance?: number): Promise<void> {
  cutPower(machine);
  await last(machine.site, `${machine.name} has no power`, longChance);
  restorePower(machine);
}

async function blackout(site: Site, seconds: number): Promise<void> {
  const machines = site.everyMachine();
  site.journal.tell(`the whole site has no power for ${durationText(seconds)}`);
  machines.forEach(cutPower);
  site.darkUntil = Math.max(site.darkUntil, site.world.now + seconds * 1000);
  await site.sleep(0);
  machines.forEach(restorePower);
}

async function separate(site: Site, some: readonly Computer[], others: readonly Computer[]): Promise<void> {
  const pairs = some.flatMap((one) => others.map((other) => [one, other]));
  for (const pair of pairs) site.brokenLinks.add(pair);
  site.disturb(failoverSeconds);
  await last(site, `${namesOf(some)} cannot reach ${namesOf(others)}`);
  for (const pair of pairs) site.brokenLinks.delete(pair);
  site.disturb(20);
}

/** The database's machine runs on without its agent, and is cut off for a part of that time. */
async function lostAgent(site: Site): Promise<void> {
  const { world, journal } = site;
  const machine = site.machines.find(({ containers }) => [...containers.values()].some((one) => one.volume));
  if (machine === undefined || machine.agentOutages > 0) return;
  journal.tell(`${machine.name} loses its agent, and cannot reach the others`);
  machine.agentOutages += 1;
  killAgent(machine);
  const pairs = site.machines.filter((one) => one !== machine).map((other) => [machine, other]);
  for (const pair of pairs) site.brokenLinks.add(pair);
  await site.sleep(world.between(15, 40));
  for (const pair of pairs) site.brokenLinks.delete(pair);
  journal.tell(`${machine.name} reaches the others again`);
  site.disturb(20);
  await site.sleep(world.between(20, 40));
  machine.agentOutages -= 1;
}

async function clockStep(site: Site): Promise<void> {
  const { random } = site.world;
  const machines = random() < 0.3 ? [...site.machines] : [anyMachine(site)];
  const seconds = pick(random, [-56 * year, -day, -40, 40, day, 70 * year]);
  for (const machine of machines) machine.clockErrorMilliseconds = seconds * 1000;
  site.disturb(10);
  await last(
    site,
    `the clock of ${namesOf(machines)} is ${durationText(Math.abs(seconds))} ${seconds < 0 ? 'behind' : 'ahead'}`,
  );
  for (const machine of machines) machine.clockErrorMilliseconds = 0;
  site.disturb(10);
}

/** Waits for the end of a fault. Hours matter only to updates, whose clock skips them. */
async function last(site: Site, fault: string, longChance = 0.5): Promise<void> {
  const { world, plan, journal, pace } = site;
  const hasUpdates = plan.versions.length > 0;
  const long = hasUpdates ? world.between(0.2 * hour, 4 * hour) : world.between(40, 130);
  const seconds = world.random() < longChance ? long : spread(site, 1, 60);
  journal.tell(`${fault} for ${durationText(seconds)}`);
  await (hasUpdates ? pace.wait(seconds) : site.sleep(seconds));
  await site.sleep(0);
  journal.tell(`over: ${fault}`);
}

/** Each order of magnitude is equally likely. */
function spread({ world }: Site, min: number, max: number): number {
  return Math.exp(world.between(Math.log(min), Math.log(max)));
}

function namesOf(computers: readonly Computer[]): string {
  return computers.map(({ name }) => name).join(', ');
}
