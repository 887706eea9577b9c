/** Answers requests for the repositories on this machine: on its disks, and from uploaded backup files. */
import { hash } from 'node:crypto';
import { constants } from 'node:fs/promises';
import path from 'node:path';
import { diskDirectory, isDiskMounted } from '../../../base/files/disk-records.ts';
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { askHelper } from '../../../base/helper.ts';
import { access, readdir, rm } from '../../../base/host/async-files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { FileAnswer, FileRequest } from '../../../cluster/backup/repository.ts';
import { backupPaths } from '../paths.ts';
import type { MachineConfig } from '../restic/session.ts';
import { answerFromDirectory } from './directory-files.ts';
import { answerTransfer } from './transfers.ts';

/** An unused disk is released after this time, so that it can be unplugged. */
const idleMilliseconds = 60_000;
/** Uploads and backups leave this share of their disk free. */
const reservedShare = 0.1;
/** Pruning writes new packs and a new index before it deletes the old ones. */
const maxPruneReserveBytes = 512e6;

/** These belong to the process, because an upload can begin before any component runs. */
const openUploads = new Set<string>();
const mounts = new Map<string, { readonly made: Promise<unknown>; readonly release: NodeJS.Timeout }>();

/** @param root see `Repository.address` */
export async function answerLocally(
  config: MachineConfig,
  root: string,
  request: FileRequest,
): Promise<FileAnswer> {
  const ofTransfer = answerTransfer(backupPaths(config).pods, root, request);
  if (ofTransfer !== null) return await ofTransfer;
  const upload = /^upload\/([\w-]+)$/.exec(root)?.[1];
  try {
    const directory = upload
      ? path.join(backupPaths(config).uploads, upload)
      : path.join(await reachDisk(config, root), 'trivet-backups');
    const { freeBytes, sizeBytes } = readDiskSpace(upload ? config.dataDirectory : path.dirname(directory));
    const roomBytes = freeBytes - Math.min(reservedShare * sizeBytes, maxPruneReserveBytes);
    const answer = await answerFromDirectory(directory, request, roomBytes);
    return request.action === 'list' ? { ...answer, diskBytes: sizeBytes } : answer;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    throw new Error(
      upload
        ? 'The data partition is full: free some space.'
        : `The disk with ${root} is full: use a larger one, or keep fewer backups. The next run frees their space.`,
    );
  }
}

/** Returns the root of a new upload. It is safe from `removeUploads` until `signal` aborts. */
export function openUpload({ dataDirectory }: MachineConfig, bytes: number, signal: AbortSignal): string {
  const { freeBytes, sizeBytes } = readDiskSpace(dataDirectory);
  const lacking = Math.ceil((bytes + Math.min(reservedShare * sizeBytes, 1e9) - freeBytes) / 1e6);
  if (lacking > 0)
    throw new Error(
      `The data partition of this machine lacks ${lacking} MB for the volumes of the backup: use a machine with more space. Nothing was changed.`,
    );
  const root = `upload/${randomUUID()}`;
  openUploads.add(root);
  signal.addEventListener('abort', () => openUploads.delete(root));
  return root;
}

/** @param readUsed returns the roots that restores still need. It is called only if there are uploads. */
export async function removeUploads(
  config: MachineConfig,
  readUsed: () => Promise<readonly string[]>,
): Promise<void> {
  const { uploads } = backupPaths(config);
  const closed = (await readdir(uploads).catch(() => [])).filter((id) => !openUploads.has(`upload/${id}`));
  if (closed.length === 0) return;
  const used = await readUsed();
  for (const id of closed)
    if (!used.includes(`upload/${id}`)) await rm(path.join(uploads, id), { recursive: true, force: true });
}

/** A missing directory is never created, because its disk may not be mounted. */
async function reachDisk(config: MachineConfig, source: string): Promise<string> {
  const { pods } = backupPaths(config);
  const disk = path.basename(source);
  if (source.replace(/\/$/, '') === diskDirectory(pods, disk) && !isDiskMounted(pods, disk))
    throw new Error(`The disk "${disk}" is missing: "trivet status" says what to do.`);
  if (
    await access(source, constants.W_OK).then(
      () => true,
      () => false,
    )
  )
    return source;
  // The agent's sandbox makes most directories read-only. The helper mounts this one where it is not.
  const target = path.join(pods, `backup-disk-${hash('sha256', source).slice(0, 8)}`);
  const ask = (request: Parameters<typeof askHelper>[0]) => askHelper(request, config.containers.helper);
  const unmount = () => ask({ operation: 'unmount', path: target }).catch(() => {});
  const mount = mounts.get(target) ?? {
    made: unmount().then(() => ask({ operation: 'bindHostPath', source, target, options: '' })),
    release: setTimeout(() => mounts.delete(target) && unmount(), idleMilliseconds).unref(),
  };
  mounts.set(target, mount);
  mount.release.refresh();
  await mount.made.catch((error: unknown) => {
    clearTimeout(mount.release);
    mounts.delete(target);
    throw new Error(
      `The directory ${source} cannot be used: create it, or mount its disk (${messageOf(error)}).`,
    );
  });
  return target;
}
