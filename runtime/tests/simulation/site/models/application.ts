/** The behaviour of the application's containers. Its database numbers its records, and checks them. */
import { durationText } from '../history/journal.ts';
import type { Inode } from '../world/disk.ts';
import { copiesToWrite } from './drbd.ts';
import type { Container, Machine, Site } from './site.ts';

export type ContainerState = 'starting' | 'ready' | 'unready' | 'crashing' | 'succeeded';

/** Longer than `trialSeconds`, which a startup probe extends, but shorter than the rollout's 15 minutes. */
const slowStartSeconds = 700;

/** Longer than a trial waits for the running release after a restart, but shorter than `trialSeconds`. */
const warmUpSeconds = 420;

const localCopies = new WeakMap<Inode, { writes: number }>();

export function stateOf(site: Site, container: Container): ContainerState {
  const { pace, machines, bystander } = site;
  const { program, version, startedAt, isBlocked } = container;
  if (program === 'bystander') return pace.now() < bystander.brokenUntil ? 'unready' : 'ready';
  const startSeconds = program === 'database' && version.kind === 'starts slowly' ? slowStartSeconds : 0;
  if (pace.now() - startedAt < startSeconds * 1000) return 'starting';
  if (program !== 'web') return program === 'database' ? 'ready' : 'succeeded';
  if (version.kind.includes('crashes')) return 'crashing';
  if (version.kind === 'never gets ready' || isBlocked || isWarmingUp(site, container)) return 'unready';
  const flawed = machines.filter((one) => one.version.kind === 'fails on two machines' && !one.isWitness);
  return flawed.length >= 2 ? 'unready' : 'ready';
}

export function isWarmingUp({ plan, pace }: Site, { program, startedAt }: Container): boolean {
  return plan.hazard === 'slow start' && program === 'web' && pace.now() - startedAt < warmUpSeconds * 1000;
}

export function startContainer({ site, name, containers }: Machine, uid: string, container: Container): void {
  const { application, journal, world } = site;
  const { program, version } = container;
  containers.set(uid, container);
  journal.log(`  ${name} starts ${program}:${version.name}`);
  if (program === 'web' && site.plan.hazard === 'bystander') breakBystander(site, version.name);
  if (program === 'report') application.reportedAt = world.now;
  if (program === 'migration') application.schema = Math.max(application.schema, Number(version.name));
  if (program === 'database' && Number(version.name) < application.schema)
    journal.fail(
      '3: no older program gets the data',
      `${name} starts database:${version.name} after migration ${application.schema}`,
    );
}

/** The outage is longer than `trialSeconds`, and may last through the release's next trial. */
function breakBystander({ bystander, pace, world, journal }: Site, version: string): void {
  if (Number(version) <= Number(bystander.version)) return;
  const seconds = world.between(900, 9_000);
  Object.assign(bystander, { version, brokenUntil: pace.now() + seconds * 1000 });
  journal.tell(`the bystander stops answering for ${durationText(seconds)}`);
}

/** The machine's database, if it has one, writes and acknowledges one more record. */
export function writeRecords(machine: Machine): void {
  const { site, name, disk } = machine;
  const { application, journal } = site;
  const [database] = writersOn(machine);
  if (!database?.volume) return;
  const writers = site.machines.flatMap((one) => writersOn(one).map(() => one.name));
  if (writers.length > 1)
    journal.fail('2: one writer', `databases on ${writers.join(' and ')} can write to one claim`);
  if (stateOf(site, database) !== 'ready') return;
  const isLocal = site.plan.claim === 'local';
  const copies = isLocal ? [localCopyIn(disk.get(database.volume))] : copiesToWrite(machine, database.volume);
  for (const copy of copies) {
    if (copy.writes !== application.records)
      journal.fail(
        '1: acknowledged writes survive',
        `the database on ${name} finds ${copy.writes} of ${application.records} records`,
      );
    copy.writes += 1;
  }
  application.records += 1;
  application.writtenAt = site.world.now;
}

function localCopyIn(directory: Inode): { writes: number } {
  if (!localCopies.has(directory)) localCopies.set(directory, { writes: 0 });
  return localCopies.get(directory)!;
}

function writersOn(machine: Machine): Container[] {
  return [...machine.containers.values()].filter(
    ({ volume }) =>
      volume !== null && (machine.site.plan.claim === 'local' || copiesToWrite(machine, volume).length > 0),
  );
}
