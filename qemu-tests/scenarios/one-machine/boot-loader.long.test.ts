/**
 * Records the writes with which a machine replaces its boot loader, and replays them with a
 * power cut at every sector. mtools and fsck.fat read each resulting boot partition. Then firmware with
 * Secure Boot starts two of them.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  closeSync,
  copyFileSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { splitSignature } from '../../../image/base/formats/pe/signature.ts';
import { developmentKeys } from '../../../image/builder/signing/development-keys.ts';
import { signerOf } from '../../../image/builder/signing/signer.ts';
import { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../../runtime/admin/protocol.ts';
import { readGeometry } from '../../../runtime/base/formats/fat/used.ts';
import { decodeTable, primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import { seededRandom } from '../../../runtime/raft/testing/seeded-random.ts';
import type { Piece } from '../../powercut/disk-after-cut.ts';
import { selectionsOf } from '../../powercut/every-cut.ts';
import { sectorBytes } from '../../powercut/layout.ts';
import { PartitionReplay } from '../../powercut/partition-replay.ts';
import { copyDisk, waitForSystem } from '../../rollback/cell.ts';
import { imageOf } from '../../rollback/subject.ts';
import { aloneRecipe, stageImage, waitForConsole } from '../testing/stage.ts';

t.setTimeout(7_200_000);

const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
t.teardown(() => {
  if (t.passing()) rmSync(directory, { recursive: true, force: true });
  else t.comment(`disks and consoles are kept in ${directory}`);
});
const at = (name: string): string => path.join(directory, name);
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin`, MTOOLS_SKIP_CHECK: '1' };
const copies = ['EFI/systemd/systemd-bootx64.efi', 'EFI/BOOT/BOOTX64.EFI'];
const seed = Date.now() % 1_000_000;

const disk = copyDisk((await stageImage(aloneRecipe)).file, at('disk.raw'));
const esp = decodeTable(readSectors(0, primarySectors)).partitions.find(({ name }) => name === 'esp')!;
const original = at('original.esp');
writeFileSync(original, readSectors(esp.firstLba, esp.sectors));
const newLoader = mtools('mtype', original, `::${copies[0]}`);
const oldLoader = await makeOldLoader();
writeFileSync(at('old.efi'), oldLoader);
for (const copy of copies) mtools('mcopy', original, '-o', at('old.efi'), `::${copy}`);

function readSectors(first: number, count: number): Buffer {
  const [descriptor, bytes] = [openSync(disk, 'r'), Buffer.alloc(count * sectorBytes)];
  readSync(descriptor, bytes, 0, bytes.length, first * sectorBytes);
  closeSync(descriptor);
  return bytes;
}

function mtools(program: string, partition: string, ...words: string[]): Buffer {
  return execFileSync(program, ['-i', partition, ...words], { env });
}

function copyOf(partition: string, name: string): string {
  copyFileSync(partition, at(name));
  return at(name);
}

/** Gives systemd-boot a lower version and another size, and signs it again. */
async function makeOldLoader(): Promise<Buffer> {
  const text = Buffer.from(splitSignature(newLoader).unsigned).toString('latin1');
  const older = text.replaceAll(/(?<=LoaderInfo: systemd-boot )\d/g, '1') + '\0'.repeat(4096);
  return Buffer.from(signerOf(await developmentKeys()).signProgram('it', Buffer.from(older, 'latin1')));
}

/** The firmware's variables after the first machine has enrolled the keys. */
let variablesFile: string | null = null;

/** Makes systemd print on the console what has become of each unit. */
const showStatus = 'io.systemd.stub.kernel-cmdline-extra=systemd.show_status=true';
/** A skipped unit prints nothing. So also accept the end of the boot, which comes only after the unit. */
const unitHasEnded = /(Finished|Failed to start) trivet-boot-loader|Reached target multi-user/;
const startLimitSeconds = 900;

/**
 * Starts a machine with this boot partition, and cuts its power when it has dealt with its boot loader.
 * @param asksAgent also wait until the agent's status has the outcome, which takes longer.
 */
async function run(name: string, partition: string, { asksAgent = false } = {}) {
  const before = readFileSync(partition);
  const descriptor = openSync(disk, 'r+');
  writeSync(descriptor, before, 0, before.length, esp.firstLba * sectorBytes);
  closeSync(descriptor);
  const machine = await Machine.create({
    name,
    directory,
    image: imageOf(disk),
    memoryMebibytes: 512,
    diskBytes: 2 * 1024 ** 3,
    direct: false,
    networkSocket: null,
    macAddress: '52:54:00:00:00:01',
    secureBoot: { variablesFile },
    recordsWrites: true,
    firmwareStrings: [showStatus],
  });
  let system: SystemStatus | null = null;
  try {
    await machine.powerOn();
    await waitForConsole(machine, unitHasEnded, startLimitSeconds);
    if (asksAgent)
      system = await waitForSystem(machine, 'the status has the outcome', ({ bootLoader }) => !!bootLoader);
  } finally {
    await machine.close();
  }
  variablesFile ??= machine.firmwareVariablesFile;
  const logFile = machine.writeLogFile;
  const replay = new PartitionReplay({ logFile, firstSector: esp.firstLba, before, file: at(`${name}.esp`) });
  return { system, replay, printed: machine.console.lines.join('\n') };
}

const installed = /The boot loader \S+ is installed\./;

/** Skips the writes before the update, which begins when Linux marks the file system as dirty in sector 0. */
function skipToUpdate(replay: PartitionReplay): void {
  const { batches } = replay;
  const named = batches.findIndex((batch) => batch.some((one) => replay.dataOf(one).includes('OADER  NEW')));
  replay.skip(
    batches.slice(0, named + 1).findLastIndex((batch) => batch.some((one) => replay.offsetOf(one) === 0)),
  );
}

/** Returns the version of both copies, such as `new old`, and the files that fsck.fat complains about. */
function describe(partition: string): string {
  const versions = copies.map((copy) => {
    const { stdout } = spawnSync('mtype', ['-i', partition, `::${copy}`], { env });
    if (stdout.equals(oldLoader)) return 'old';
    return stdout.equals(newLoader) ? 'new' : 'damaged';
  });
  const { stdout } = spawnSync('fsck.fat', ['-n', partition], { env, encoding: 'utf8' });
  const complaints = stdout.split('\n').filter((line) => line.startsWith('/') && !line.startsWith(partition));
  return [...versions, ...new Set(complaints)].join(' ');
}

/** Returns each state that a power cut can leave, with the first cut that leaves it. */
function cutEverywhere(t: Test, replay: PartitionReplay): Map<string, readonly Piece[]> {
  const { batches } = replay;
  const random = seededRandom(seed);
  const states = new Map<string, readonly Piece[]>();
  let count = 0;
  batches.forEach((batch, index) => {
    for (const selection of selectionsOf(batch, random)) {
      const cut = [...batches.slice(0, index).flat(), ...selection];
      replay.store(cut);
      const state = describe(replay.file);
      if (!states.has(state)) states.set(state, cut);
      count += 1;
    }
  });
  t.comment(
    `${count} cuts, seed ${seed}; sectors between flushes: ${batches.map(({ length }) => length).join(' ')}`,
  );
  return states;
}

function hasTemporaryFile(partition: string, folder = ''): boolean {
  return mtools('mdir', partition, '-/', '-b', '::').includes(`${folder}/LOADER.NEW`);
}

/** Adds a temporary file whose clusters count as free. Linux can leave one if it writes before a flush. */
function addBrokenTemporaryFile(partition: string, name: string): void {
  mtools('mcopy', partition, at('old.efi'), `::${name}`);
  const ranges = mtools('mshowfat', partition, `::${name}`)
    .toString()
    .matchAll(/<(\d+)(?:-(\d+))?>/g);
  const bytes = readFileSync(partition);
  const { tableOffset, tableBytes } = readGeometry(bytes)!;
  for (const [, first, last = first] of ranges)
    for (const table of [tableOffset, tableOffset + tableBytes])
      bytes.fill(0, table + 4 * Number(first), table + 4 * (Number(last) + 1));
  writeFileSync(partition, bytes);
}

await t.test('a power cut at every write of the update leaves the old or the new boot loader', async (t) => {
  const { replay, printed } = await run('first', original);
  t.match(printed, /keys successfully enrolled/);
  t.match(printed, installed);

  const states = cutEverywhere(t as Test, replay);
  t.same([...states.keys()], ['old old', 'new old', 'new new']);
  replay.store(states.get('new new')!);
  copyOf(replay.file, 'switched.esp');

  replay.store(replay.batches.flat());
  t.equal(
    spawnSync('fsck.fat', ['-n', replay.file], { env }).status,
    0,
    'the finished update leaves no fault',
  );
  t.notOk(hasTemporaryFile(replay.file));

  const isHarmful = (cut: readonly Piece[]): boolean => {
    replay.store(cut);
    return describe(replay.file).includes('damaged');
  };
  const unordered = selectionsOf(replay.batches.flat(), seededRandom(seed));
  t.ok(unordered.some(isHarmful), 'without the flushes, the test finds a damaged boot loader');

  // Keep the last state in which the second copy's temporary file exists.
  replay.batches.forEach((_, index) => {
    replay.store(replay.batches.slice(0, index).flat());
    if (hasTemporaryFile(replay.file, 'BOOT')) copyOf(replay.file, 'interrupted.esp');
  });
});

await t.test(
  'the old boot loader starts after a power cut, and the machine finishes the update',
  async (t) => {
    t.equal(describe(at('interrupted.esp')), 'new old');
    const broken = 'EFI/SYSTEMD/LOADER.NEW';
    addBrokenTemporaryFile(at('interrupted.esp'), broken);
    const { replay, printed } = await run('second', at('interrupted.esp'));
    t.match(printed, installed);
    t.same([...cutEverywhere(t as Test, replay).keys()], [`new old /${broken}`, 'new old', 'new new']);
    replay.store(replay.batches.flat());
    t.notOk(hasTemporaryFile(replay.file));
  },
);

await t.test('the new boot loader starts after a power cut, and the machine writes nothing', async (t) => {
  const { replay, printed } = await run('third', at('switched.esp'));
  t.notMatch(printed, /trivet update:|Failed to start.*boot-loader/);
  t.same(replay.batches, []);
});

await t.test('a version on trial installs its boot loader after it is marked good', async (t) => {
  const onTrial = copyOf(original, 'on-trial.esp');
  // The counter in the name puts the version on trial, as after an update.
  mtools('mren', onTrial, '::EFI/Linux/trivet-a.efi', '::EFI/Linux/trivet-a+3.efi');
  const { system, replay } = await run('trial', onTrial, { asksAgent: true });
  t.match(system, { state: 'good', bootLoader: { ok: true, message: installed } });
  skipToUpdate(replay);
  t.equal(describe(replay.file), 'old old');
  t.match(mtools('mdir', replay.file, '-b', '::EFI/Linux').toString(), /^\S+trivet-a\.efi\n$/);
  replay.store(replay.batches.flat());
  t.equal(describe(replay.file), 'new new');
});

await t.test('a machine with a full boot partition keeps its boot loader, and says why', async (t) => {
  const full = copyOf(original, 'full.esp');
  const [, free = ''] = /([\d ]+) bytes free/.exec(mtools('mdir', full, '::').toString()) ?? [];
  writeFileSync(at('filler'), Buffer.alloc(Number(free.replaceAll(' ', '')) - 50 * 1024));
  mtools('mcopy', full, at('filler'), '::FILLER');
  const { system, replay } = await run('full', full, { asksAgent: true });
  t.match(system?.bootLoader, { ok: false, message: /not installed\. The boot partition has 50 KiB free/ });
  t.same(replay.batches, []);
});
