/** Has a blank machine mount the further disk with the backups. By itself, only a member mounts its disks. */
import { diskDirectory, isDiskMounted, readDiskRecords } from '../../../base/files/disk-records.ts';
import { mkdirSync, writeFileSync } from '../../../base/host/files.ts';
import { sleep } from '../../../base/host/time.ts';
import type { Config } from '../../../config/schema.ts';
import { requestDisks } from '../../../machine/disks/request-disks.ts';
import { backupPaths } from '../paths.ts';

const limitSeconds = 180;

/** Returns at once if `directory` is not that of a disk in `node.disks`. */
export async function awaitDisk(config: Config, directory: string, signal: AbortSignal): Promise<void> {
  const { pods } = backupPaths(config);
  // The helper mounts other directories there.
  mkdirSync(pods, { recursive: true });
  const name = config.node.disks?.find((disk) => diskDirectory(pods, disk.name) === directory)?.name;
  if (name === undefined || isDiskMounted(pods, name)) return;
  requestDisks(config.node);
  // The unit of containerd starts the unit for the disks.
  writeFileSync(config.containers.request, '');
  for (let second = 0; second < limitSeconds && !isDiskMounted(pods, name); second += 1) {
    const problem = readDiskRecords(pods).find((record) => record.name === name)?.problem;
    if (problem) throw new Error(`The disk "${name}" cannot be used: ${problem}`);
    await sleep(1_000, null, { signal });
  }
}
