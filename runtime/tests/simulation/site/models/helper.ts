/** The privileged helper, with the operations that volumes need. */
import path from 'node:path';
import type { HelperAnswer, HelperRequest } from '../../../../base/helper.ts';
import { contactRules, noContactRules } from '../../../../components/contacts/contact-rules.ts';
import { localVolumePath } from '../../../../kubernetes/node/volumes/kubelet-layout.ts';
import { existsSync, renameSync, rmSync } from '../host/files.ts';
import { createServer } from '../host/sockets.ts';
import { notSimulated, systemError } from '../world/system-error.ts';
import { drbdMajor, drbdOf, minorOf, runDrbdCommand } from './drbd.ts';
import type { Machine } from './site.ts';
import { copyTree, readFiles } from './volume-files.ts';

export const podsDirectory = '/var/lib/trivet/pods';
export const podDirectory = (uid: string): string => `/var/lib/kubelet/pods/${uid}`;

export function serveHelper(machine: Machine): void {
  createServer((socket) => {
    socket.allowHalfOpen = true;
    socket
      .on('error', () => {})
      .once('data', async (line) => {
        const answer = await perform(machine, JSON.parse(String(line))).then(
          (result) => ({ ok: true, ...answerIn(result) }),
          ({ code, message }: NodeJS.ErrnoException) => ({ ok: false, error: code, message }),
        );
        socket.end(JSON.stringify(answer));
      });
  }).listen('/run/trivet/helper.sock');
}

function answerIn(result: unknown): object {
  const { text, bytes, files } = (result ?? {}) as HelperAnswer;
  return { text, bytes, files };
}

async function perform(machine: Machine, request: HelperRequest): Promise<unknown> {
  const { disk } = machine;
  const { loops, mounts } = drbdOf(machine);
  switch (request.operation) {
    case 'drbd':
      return await runDrbdCommand(machine, request.input);
    case 'attachFile': {
      const file = disk.get(request.path);
      if (request.sizeBytes - file.size > (disk.isFull ? 0 : disk.freeBytes()))
        throw systemError('ENOSPC', request.path);
      file.size = Math.max(file.size, request.sizeBytes);
      disk.sync(file);
      return loops.set(`/dev/loop${request.loop}`, file);
    }
    case 'detachFile':
      return loops.delete(`/dev/loop${request.loop}`);
    case 'mountReplica':
      return mount(machine, request);
    // The models' disks never change their data.
    case 'checksumBlocks':
      return { text: '0'.repeat(8 * request.count) };
    case 'makeDirectory':
      return disk.makeDirectories(request.path);
    case 'remove':
    case 'erase':
      mounts.delete(request.path);
      return rmSync(request.path, { force: true, recursive: true });
    case 'move':
      if (existsSync(request.target)) throw systemError('EEXIST', request.target);
      renameSync(request.source, request.target);
      return disk.sync();
    case 'makeCgroup':
      return (
        request.settings?.['cgroup.kill'] &&
        machine.containers.delete(path.basename(request.path).slice('pod'.length))
      );
    case 'measure':
      return { bytes: readFiles(machine, request.path).bytes, files: 1 };
    case 'fingerprint':
      return { text: String(readFiles(machine, request.path).changes) };
    case 'copyTree':
      return await copyTree(machine, request);
    case 'nft':
      return runNft(machine, request.input);
    // The models' files are always synced, and have no limit but the disk.
    case 'syncTree':
    case 'checkRoot':
    case 'limitSize':
    case 'growFileSystem':
      return null;
    default:
      return notSimulated(`the helper's operation ${request.operation}`)();
  }
}

/** Models only the firewall's record of contacts. */
function runNft(machine: Machine, input: string): HelperAnswer {
  const states = machine.kernel!.states;
  if (input === noContactRules) states.delete('contacts');
  if (input === contactRules)
    states.set('contacts', { accepted: new Set(), called: new Set(), local: new Set() });
  const name = /^list set .* (accepted|called|local)-ip$/m.exec(input)?.[1] as 'called' | undefined;
  if (name === undefined) return {};
  const elements = machine.contacts()?.[name];
  if (elements === undefined) throw systemError('ENOENT', input);
  return { text: `set ${name}-ip { ${elements.size > 0 ? `elements = { ${[...elements].join()} }` : ''} }` };
}

function mount(machine: Machine, request: Extract<HelperRequest, { operation: 'mountReplica' }>): void {
  const { devices, mounts } = drbdOf(machine);
  const copies = devices.get(request.minor)?.targets() ?? [];
  if (copies.length === 0) throw systemError('EIO', 'the device cannot be written');
  for (const copy of copies) if (request.formatIfBlank) copy.writes = Math.max(0, copy.writes);
  mounts.set(request.path, request.minor);
  machine.disk.makeDirectories(path.join(request.path, 'data'));
  const point = Object.assign(machine.disk.get(request.path), { device: drbdMajor << 8 });
  machine.kernel?.onEnd.add(() => Object.assign(point, { device: 0 }));
}

export function publishVolume(machine: Machine, uid: string, volume: string): string {
  const point = path.join(podDirectory(uid), localVolumePath(volume, false));
  machine.disk.makeDirectories(point);
  return point;
}

/** Mounts an open replicated volume for a pod. */
export function bindVolume(machine: Machine, uid: string, volume: string, directory: string): void {
  const point = publishVolume(machine, uid, volume);
  machine.disk.makeDirectories(`/sys/fs/cgroup/kubepods/pod${uid}`);
  drbdOf(machine).mounts.set(point, minorOf(machine, directory));
}

/** Ends a pod's container, and removes its mounts. */
export function releasePod(machine: Machine, uid: string): void {
  const { mounts } = drbdOf(machine);
  machine.containers.delete(uid);
  for (const point of mounts.keys()) if (point.startsWith(podDirectory(uid))) mounts.delete(point);
  rmSync(podDirectory(uid), { force: true, recursive: true });
}
