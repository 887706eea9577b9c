/** Runs one history: a site forms, suffers faults and gets versions, and must then keep its promises. */
import { pick } from '../../../../raft/testing/seeded-random.ts';
import type { RunResult } from '../../run-result.ts';
import { adaptAgent } from '../models/adapt-agent.ts';
import { switchOn } from '../models/power.ts';
import { Machine, Site } from '../models/site.ts';
import { awaitRecovery } from '../promises/await-recovery.ts';
import { checkClaim, watchData } from '../promises/data.ts';
import { watchQuorum } from '../promises/quorum.ts';
import { watchStatus } from '../promises/status.ts';
import { watchTime } from '../promises/time.ts';
import { keepWriting } from '../promises/writes.ts';
import { Disk } from '../world/disk.ts';
import { current, Program, World } from '../world/world.ts';
import { planHistory } from './choose-plan.ts';
import { faults, powerCut } from './faults.ts';
import { Journal } from './journal.ts';
import { createBystander, release } from './operator.ts';
import { describePlan, type FaultKind, type Plan } from './plan.ts';

const maxRestartCuts = 2;
const restSeconds = 60;

adaptAgent();

/** @param print gets every line of the history, and of the agents' logs */
export function runHistory(seed: number, print?: (line: string) => void): Promise<RunResult> {
  return runSite(seed, planHistory(seed), live, print);
}

/** Lets a site come to rest. Returns how many timers the agent of each machine then fires in a second. */
export async function countIdleTimers(plan: Plan): Promise<readonly number[]> {
  let rates: readonly number[] = [];
  const { failure } = await runSite(1, plan, async (site) => {
    for (let count = 0; count < plan.machines; count += 1) switchOn(new Machine(site));
    await awaitRecovery(site, new Set());
    await site.sleep(restSeconds);
    const before = site.machines.map(({ agent }) => agent!.firedTimers);
    await site.sleep(restSeconds);
    rates = site.machines.map(({ agent }, index) => (agent!.firedTimers - before[index]!) / restSeconds);
  });
  if (failure !== null) throw new Error(JSON.stringify(failure));
  return rates;
}

async function runSite(
  seed: number,
  plan: Plan,
  drive: (site: Site) => Promise<void>,
  print?: (line: string) => void,
): Promise<RunResult> {
  const world = new World(seed, plan.slowness);
  const journal = new Journal(world, print);
  const crash = (error: Error): void => journal.fail('no crash', error.stack ?? String(error));
  startOutside(world).after(0, async () => {
    await drive(new Site(plan, journal));
    world.end();
  });
  process.on('uncaughtException', crash);
  await world.run();
  process.off('uncaughtException', crash);
  for (const computer of world.computers.values()) if (computer instanceof Machine) computer.agent?.end();
  for (const { kernel } of world.computers.values()) kernel?.end();
  const traceHash = ((world.hash ^ journal.hash) >>> 0).toString(16).padStart(8, '0');
  return {
    seed,
    steps: world.steps,
    virtualMilliseconds: world.now,
    traceHash,
    faults: journal.faults,
    failure: journal.failure,
  };
}

/** Starts the computer that serves the updates, and from which the history is driven. */
function startOutside(world: World): Program {
  const disk = new Disk(() => world.now);
  const outside = {
    name: 'the source',
    address: '198.51.100.1',
    world,
    disk,
    kernel: null as Program | null,
    clockErrorMilliseconds: 0,
    reaches: () => true,
  };
  outside.kernel = new Program(outside);
  world.computers.set(outside.address, outside);
  return outside.kernel;
}

async function live(site: Site): Promise<void> {
  const { plan, journal, world } = site;
  journal.tell(describePlan(plan));
  for (let number = 1; number <= plan.machines; number += 1)
    switchOn(new Machine(site, plan.hasWitness && number === plan.machines));
  void site.every(1, () => site.pace.tick());
  watchTime(site);
  watchStatus(site);
  watchQuorum(site);
  watchData(site);
  await awaitRecovery(site, new Set());
  if (plan.hazard === 'bystander') await createBystander(site);
  const checkWrites = keepWriting(site);
  await awaitRecovery(site, await causeFaults(site));
  await checkWrites();
  await checkClaim(site);
  for (
    const end = world.now + 200_000;
    plan.hasCronJob && site.application.reportedAt < site.disturbances.lastAt;
    await site.sleep(2)
  )
    if (world.now > end) journal.fail('8: time goes on', 'the CronJob starts no more jobs');
}

/** Returns the faults that have not ended. Power cuts around restarts can still be added later. */
async function causeFaults(site: Site): Promise<ReadonlySet<unknown>> {
  const { plan, world, journal } = site;
  const lasting = new Set<Promise<unknown>>();
  const begin = (kind: FaultKind, fault = () => faults[kind](site)): void => {
    journal.faults[kind] = (journal.faults[kind] ?? 0) + 1;
    const done: Promise<unknown> = Promise.resolve(fault()).then(() => lasting.delete(done));
    lasting.add(done);
  };
  const driver = current();
  let restartCuts = 0;
  site.on('restart', (machine) => {
    if (world.random() < plan.restartRisk && ++restartCuts <= maxRestartCuts)
      driver.after(world.between(0, 1) * world.between(0, 15_000), () =>
        begin('powerCut', () => powerCut(machine, 0.75)),
      );
  });
  if (plan.hazard === 'lost neighbour')
    site.once('restart', (machine) => {
      const others = site.machines.filter((one) => one !== machine);
      driver.after(world.between(15_000, 30_000), () =>
        begin('powerCut', () => powerCut(pick(world.random, others), 1)),
      );
    });
  for (const kind of plan.versions.length === 0 ? [null] : plan.versions) {
    if (kind !== null) await release(site, kind);
    for (let count = 0; count < plan.faultCount / (plan.versions.length || 1); count += 1) {
      await site.sleep(world.between(0, kind === null ? 30 : 140 / (plan.faultCount + 1)));
      begin(pick(world.random, plan.faults));
    }
    if (site.publisher.versions.length <= plan.versions.length && world.random() < 0.7)
      await awaitRecovery(site, lasting);
  }
  return lasting;
}
