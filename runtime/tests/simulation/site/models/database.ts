/**
 * The programs that write the application's data: its database and its migrations. Before each write, they
 * check promises 1 to 3 against what they find.
 */
import { breaksDatabase, isMigrating } from '../history/plan.ts';
import { areConnected } from '../world/socket.ts';
import { isMountedAt } from './drbd.ts';
import type { Files, Holder } from './files.ts';
import type { Container, Machine, Site } from './site.ts';
import { holdersOf } from './volume-files.ts';

/** Pods cannot take this share of a disk. */
const reservedShare = 0.02;

/** Lets each program of the machine work for one second. */
export function runPrograms(machine: Machine): void {
  for (const container of machine.containers.values()) {
    if (!isWriter(container) || container.isFrozen) continue;
    if (container.directory === null) migrateRemotely(machine, container);
    else workOnClaim(machine, container, holdersOf(machine, container.directory));
  }
}

function isWriter({ program, work }: Container): boolean {
  return work !== 'failed' && (program === 'database' || (program === 'migration' && work !== 'done'));
}

function workOnClaim(machine: Machine, container: Container, holders: readonly Holder[]): void {
  const { site } = machine;
  const { program, version } = container;
  const [first] = holders;
  if (first === undefined) return;
  checkWriter(machine, container);
  for (const { files } of holders) checkFiles(machine, container, files);
  const isOwnWork = site.plan.layout === 'start' && isMigrating(version.kind);
  const isDue =
    program === 'migration' ||
    (site.plan.layout !== 'server' && first.files.isHalfway) ||
    (isOwnWork && first.files.schema < Number(version.name));
  if (container.work !== 'done' && isDue) migrate(machine, container, holders);
  else container.work = breaksDatabase(site.plan, version.kind) ? 'failed' : 'done';
  if (program === 'database' && container.isServing && hasRoom(machine, container))
    addRecord(site, container, holders);
}

function checkWriter({ site, name }: Machine, container: Container): void {
  const rivals = site.everyMachine().flatMap((machine) =>
    [...machine.containers.values()]
      .filter((one) => one !== container && isWriter(one) && one.volume === container.volume)
      .filter(({ directory }) => directory !== null && holdersOf(machine, directory).length > 0)
      .map((one) => titleOf(machine.name, one)),
  );
  const title = titleOf(name, container);
  if (rivals.length > 0) site.journal.fail('2: one writer', `${title} and ${rivals[0]} write to one claim`);
  if (container.isDeposed) site.journal.fail('2: one writer', `${title} writes after it has lost its volume`);
}

function checkFiles({ site, name }: Machine, container: Container, files: Files): void {
  if (site.plan.layout !== 'server' && files.schema > Number(container.version.name))
    site.journal.fail(
      '3: no older program gets the data',
      `${titleOf(name, container)} meets the data of version ${files.schema}`,
    );
  checkRecords(site, titleOf(name, container), files);
}

/** With consent, the data may go back to a moment after `application.keptRecord`. */
export function checkRecords({ application, journal }: Site, finder: string, { lastRecord }: Files): void {
  if (lastRecord < application.lastRecord && lastRecord >= application.keptRecord) {
    journal.tell(`the records after ${lastRecord} are given up`);
    application.lastRecord = lastRecord;
  }
  if (lastRecord !== application.lastRecord)
    journal.fail(
      '1: acknowledged writes survive',
      `${finder} finds the records up to ${lastRecord}, and not up to ${application.lastRecord}`,
    );
}

function addRecord(site: Site, { version }: Container, holders: readonly Holder[]): void {
  const { application, world, plan } = site;
  application.lastRecord = ++application.records;
  application.writtenAt = world.now;
  application.newestWriter = Math.max(application.newestWriter, Number(version.name));
  const bytes = Math.max(plan.dataBytes, holders[0]!.files.bytes);
  write(site, holders, { lastRecord: application.lastRecord, bytes });
}

/** The database may be on any machine, or outside of the site. */
function migrateRemotely(machine: Machine, container: Container): void {
  const { site } = machine;
  const reach = (address: string, holders: readonly Holder[]): void => {
    if (holders.length === 0) return;
    machine.contacts()?.called.add(`${container.address} . ${address}`);
    migrate(machine, container, holders);
    site.application.remoteSchema = Math.max(site.application.remoteSchema, Number(container.version.name));
  };
  if (site.plan.claim === null) return void reach(site.publisher.computer.address, [site.outsideDatabase]);
  for (const other of site.machines.filter((one) => areConnected(machine, one)))
    for (const { program, isServing, isFrozen, address, directory } of other.containers.values())
      if (program === 'database' && isServing && !isFrozen) reach(address, holdersOf(other, directory!));
}

/** Takes one step. A good migration also repairs what a bad one has left. */
function migrate(machine: Machine, container: Container, holders: readonly Holder[]): void {
  const { site, disk } = machine;
  const { version, directory } = container;
  const { files } = holders[0]!;
  const isOver = container.work === 'migrating' && site.world.random() < 0.3;
  const fails = version.kind === 'migrates halfway' || version.kind === 'migrates and fills the disk';
  const fills = version.kind.includes('fills') && directory !== null && !isMountedAt(directory);
  const room = Math.max(0, disk.freeBytes() - reservedShare * disk.sizeBytes);
  const isHalfway = !isOver || fails;
  const bytes = fills ? files.bytes + room : isHalfway ? files.bytes : site.plan.dataBytes;
  write(site, holders, { schema: Math.max(files.schema, Number(version.name)), isHalfway, bytes });
  const crashes = container.program === 'database' && breaksDatabase(site.plan, version.kind);
  container.work = !isOver ? 'migrating' : fails || crashes ? 'failed' : 'done';
  site.pace.slowDown(3);
}

function hasRoom(machine: Machine, { directory }: Container): boolean {
  const { disk } = machine;
  return isMountedAt(directory!) || disk.freeBytes() > 1.01 * reservedShare * disk.sizeBytes;
}

function write({ application }: Site, holders: readonly Holder[], change: Partial<Files>): void {
  const files = { ...holders[0]!.files, ...change, changes: ++application.changes };
  for (const holder of holders) holder.files = files;
}

function titleOf(machine: string, { program, version }: Container): string {
  return `${program}:${version.name} on ${machine}`;
}
