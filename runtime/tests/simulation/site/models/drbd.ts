/** Gives the model of DRBD the interfaces of the real one: its commands, /proc/drbd, and its handler. */
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { mountsFolder } from '../../../../components/storage/node/folders.ts';
import { runDirectory } from '../../../../components/storage/node/kernel.ts';
import { type Disk as Copy, Kernel } from '../../volumes/kernel.ts';
import { connect } from '../host/sockets.ts';
import type { Inode } from '../world/disk.ts';
import { areConnected } from '../world/socket.ts';
import { notSimulated, systemError } from '../world/system-error.ts';
import { type Holder, noFiles } from './files.ts';
import type { Machine } from './site.ts';

export const drbdMajor = 147;
const handler = '/usr/lib/trivet/drbd-handler';
/** `ping-int` and `ping-timeout` together. */
const maxSilentSeconds = 6;

class Device extends Kernel {
  silentSeconds = 0;
  isAsking = false;
}

interface Drbd {
  readonly devices: Map<number, Device>;
  readonly loops: Map<string, Inode>;
  /** The minor number for each mount point. */
  readonly mounts: Map<string, number>;
}

/** The content of each copy, by its file of metadata. */
const copies = new WeakMap<Inode, Copy & Holder>();

/** The state that is lost with the machine's kernel. */
export function drbdOf({ kernel }: Machine): Drbd {
  const drbd = kernel?.states.get(drbdOf) ?? { devices: new Map(), loops: new Map(), mounts: new Map() };
  kernel?.states.set(drbdOf, drbd);
  return drbd as Drbd;
}

/** Whether the directory is where a replicated volume is mounted, or was. */
export function isMountedAt(directory: string): boolean {
  return directory.includes(`/${mountsFolder}/`);
}

/** Returns -1 if no volume is mounted above the directory. */
export function minorOf(machine: Machine, directory: string): number {
  return drbdOf(machine).mounts.get(path.dirname(directory)) ?? -1;
}

/** The copies that a write reaches now. There are none while it waits for a silent peer. */
export function copiesToWrite(machine: Machine, directory: string): readonly Holder[] {
  const device = drbdOf(machine).devices.get(minorOf(machine, directory));
  return device === undefined || hasSilentPeer(machine, device)
    ? []
    : (device.targets() as (Copy & Holder)[]);
}

/** Returns the copy in this folder of the disk, if it is complete. */
export function storedCopy({ disk }: Machine, folder: string): readonly Holder[] {
  const metadata = disk.find(`${folder}/metadata`);
  const copy = metadata && copies.get(metadata);
  return copy && copy.state !== 'Inconsistent' ? [copy] : [];
}

export function runDrbd(machine: Machine): void {
  const { disk, site } = machine;
  const { devices, mounts } = drbdOf(machine);
  for (const file of ['/usr/lib/drbd/drbdsetup-84', handler, '/sys/fs/cgroup/cgroup.controllers'])
    disk.provide(file, '');
  disk.provide('/sys/module/drbd/parameters/usermode_helper', handler);
  disk.provide('/proc/drbd', () => [...devices].map(describe).join(''));
  disk.provide('/proc/self/mountinfo', () =>
    [...mounts].map(([point, minor]) => `0 0 ${drbdMajor}:${minor} / ${point} rw\n`).join(''),
  );
  void site.every(1, () => {
    for (const [minor, device] of devices) {
      device.silentSeconds = hasSilentPeer(machine, device) ? device.silentSeconds + 1 : 0;
      if (device.silentSeconds >= maxSilentSeconds) device.losePeer();
      if (device.silentSeconds === 0 && site.world.random() < 0.5) device.synchronize();
      if (device.peer === null) for (const other of reachedDevices(machine)) device.meet(other);
      if (device.question !== null && !device.isAsking) void askArbiter(minor, device);
    }
  });
}

function reachedDevices(machine: Machine): Kernel[] {
  const others = machine.site
    .everyMachine()
    .filter((other) => other !== machine && areConnected(machine, other));
  return others.flatMap((other) => [...drbdOf(other).devices.values()]);
}

function hasSilentPeer(machine: Machine, { peer }: Device): boolean {
  return peer !== null && !reachedDevices(machine).includes(peer);
}

/** Without an answer, the question stays open, and is asked again. */
async function askArbiter(minor: number, device: Device): Promise<void> {
  const { question } = device;
  device.isAsking = true;
  const socket = connect(`${runDirectory}/handler.sock`);
  socket.write(`${question?.kind} trivet-${minor}\n`);
  const answer = await text(socket).catch(() => '');
  if (answer !== '' && device.question === question) device.answer(answer !== '1');
  device.isAsking = false;
}

function describe([minor, device]: readonly [number, Device]): string {
  const { connection, isPrimary, isPeerPrimary, disk, peerDisk, isFrozen } = device.state();
  const roles = [isPrimary, isPeerPrimary].map((is) => (is ? 'Primary' : 'Secondary')).join('/');
  const flag = isFrozen && !device.isDetached ? 's' : 'r';
  return ` ${minor}: cs:${connection} ro:${roles} ds:${disk}/${peerDisk} C ${flag}-----\n    ns:0 oos:0\n`;
}

export async function runDrbdCommand(machine: Machine, line: string): Promise<unknown> {
  const { devices, loops } = drbdOf(machine);
  const [program, command, subject = '', ...rest] = line.split(' ');
  if (program === 'drbdmeta') return changeMetadata(loops.get(rest[1]!)!, rest[3]);
  const minor = Number(subject.replace('trivet-', ''));
  const device = devices.get(minor);
  switch (command) {
    case 'attach':
      machine.disk.provide(`/sys/block/drbd${minor}/size`, String(loops.get(rest[0]!)!.size / 512));
      return device ?? devices.set(minor, new Device(copies.get(loops.get(rest[1]!)!)!));
    case 'connect':
      return device?.connect([subject, ...rest.slice(0, 2).sort(), rest.at(-1)].join(' '));
    case 'disconnect':
      return [...devices.values()].find(({ link }) => link?.includes(subject))?.disconnect();
    case 'primary':
      device?.promote(rest.includes('--force'));
      if (device?.question?.promotes) await askArbiter(minor, device);
      if (device?.question?.promotes) device.answer(false);
      if (!device?.isPrimary) throw systemError('EIO', 'State change failed');
      return null;
    case 'secondary':
      return device?.demote();
    case 'detach':
      return device?.failDisk();
    case 'down':
      device?.disconnect();
      return devices.delete(minor);
    case 'new-resource':
    case 'new-minor':
    case 'new-current-uuid':
    case 'resize':
    case 'resume-io':
      return null;
    default:
      return notSimulated(line)();
  }
}

/** A copy without a file system has -1 writes. */
function changeMetadata(file: Inode, command: string | undefined): void {
  if (command === 'apply-al') return;
  const state = command === 'set-gi' ? 'Consistent' : 'Inconsistent';
  copies.set(file, { files: noFiles, writes: -1, lineage: [], state, wasPrimary: false });
}
