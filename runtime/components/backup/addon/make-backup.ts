/** The jobs that change the addon's repository. They run on one node, one at a time. */
import path from 'node:path';
import { connectAdmin } from '../../../admin/client.ts';
import { timeOf } from '../../../base/clock.ts';
import { writeFile } from '../../../base/host/async-files.ts';
import { os } from '../../../base/host/system.ts';
import { messageOf } from '../../../base/message-of.ts';
import { claimKey, type Manifest } from '../../../cluster/backup/manifest.ts';
import { type BackupAccess, sealAccess } from '../../../cluster/backup/reported-backup.ts';
import type { StoredBackup } from '../../../cluster/backup/repository.ts';
import { saveState } from '../../../cluster/backup/transfer-state.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { backupPaths } from '../paths.ts';
import {
  backupsIn,
  datastoreFile,
  interimTag,
  listSnapshots,
  manifestFile,
  provideRepository,
  type Snapshot,
  shortId,
  tagsOf,
} from '../repository/catalog.ts';
import { deleteWithoutLock } from '../repository/free-bucket.ts';
import { writeOperatorCopies } from '../repository/operator-keys.ts';
import { expiredBackups, unusedSnapshots } from '../repository/plan-retention.ts';
import { reclaimSpace } from '../repository/reclaim-space.ts';
import { noSpace, summaryOf } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import { openSession, type Session } from '../restic/session.ts';
import { readNeededSources } from '../restore/needed-sources.ts';
import { type Order, readOrders } from '../restore/orders.ts';
import type { BackupContext } from '../site.ts';
import { temporaryIn } from '../temporary.ts';
import { saveVolumes } from '../volumes/save-volumes.ts';
import { readRepository } from './own-objects.ts';

/** restic renews a lock every five minutes. */
const staleMilliseconds = 30 * 60_000;

export async function makeBackup(
  site: BackupContext,
): Promise<{ id: string; manifest: Manifest; access: BackupAccess }> {
  const { repository, keyId, epoch } = await readRepository(site);
  await using stack = new AsyncDisposableStack();
  const session = stack.use(await openSession(site, repository, site.signal));
  const snapshots = await provideRepository(session);
  await unlock(site, session);
  const operators = site.config().operators.map(({ key }) => key);
  await writeOperatorCopies(site, repository, { operators, keyId }, site.signal);
  const directory = temporaryIn(backupPaths(site.config()).scratch, stack);
  const madeAt = timeOf(site.clock.wallNow());
  const agent = stack.adopt(await connectAdmin(site.config().admin.socket), (client) => client.close());
  const { password } = repository;
  const { header } = await saveState(agent, path.join(directory, datastoreFile), { password }, () => ({
    overwrite: true,
  }));
  if (header.apiKeys === null)
    throw new Error('This node does not have the keys of the Secrets yet: try again.');
  const orders = await readOrders(site.client);
  let number = backupsIn(snapshots)[0]?.number ?? 0;
  const store = async (saved: Manifest, ...marks: string[]) => {
    const manifest = withRestores(saved, orders, snapshots);
    await writeFile(path.join(directory, manifestFile), JSON.stringify(manifest));
    number += 1;
    const tags = [...tagsOf(number, madeAt, manifest), ...marks].map((tag) => `--tag=${tag}`);
    const host = `--host=${site.credentials().clusterId}`;
    const words = ['backup', '--json', '--force', host, ...tags, datastoreFile, manifestFile];
    return { id: shortId(summaryOf(await runRestic(session, words, directory)).snapshot), manifest };
  };
  const beforeHooks = (saved: Manifest) => store(saved, interimTag);
  const made = await store(await saveVolumes(site, () => repository, site.signal, { beforeHooks }));
  return { ...made, access: sealAccess({ id: made.id, repository, epoch }, operators) };
}

/** A claim that still waits for its files from this repository is saved as those files. */
function withRestores(
  manifest: Manifest,
  orders: readonly Order[],
  snapshots: readonly Snapshot[],
): Manifest {
  const carried = manifest.leftOut.flatMap(({ kind, reason, ...claim }) => {
    const source = orders.find((order) => claimKey(order) === claimKey(claim))?.source;
    return source && kind === 'failed' && snapshots.some(({ id }) => id === source.snapshot)
      ? { ...source, ...claim }
      : [];
  });
  const leftOut = manifest.leftOut.filter(({ uid }) => !carried.some((one) => one.uid === uid));
  return { ...manifest, volumes: [...manifest.volumes, ...carried], leftOut };
}

export interface Removal {
  /** Returns the backups to remove. Default: those that the settings do not keep. */
  readonly choose?: (backups: readonly StoredBackup[]) => readonly StoredBackup[];
  /** Records that the repository needs a new index before its next backup. */
  readonly markStaleIndex: () => Promise<void>;
}

export async function removeBackups(site: BackupContext, { choose, markStaleIndex }: Removal): Promise<void> {
  const { clusterId } = site.credentials();
  await using session = await openSession(
    site,
    (await readRepository(site)).repository,
    site.signal,
    'upkeep',
  );
  const snapshots = await listSnapshots(session);
  const backups = backupsIn(snapshots);
  const removed =
    choose?.(backups) ?? expiredBackups(backups, clusterId, addonSettings(site.config(), 'backup'));
  const { snapshots: restoring } = await readNeededSources(site.client);
  const unused = unusedSnapshots(snapshots, removed, clusterId, restoring);
  if (unused.length === 0) return;
  await unlock(site, session);
  await runRestic(session, ['forget', ...(removed.length > 0 ? ['--prune'] : []), ...unused]).catch(
    async (error: unknown) => {
      if (!noSpace.test(messageOf(error))) throw error;
      if (!session.isBucket) return await reclaimSpace(() => openForUpkeep(site));
      const own = removed.map(({ snapshot }) => snapshot).filter((id) => unused.includes(id));
      await freeBucket(site, [...new Set([...own, ...unused])], markStaleIndex);
    },
  );
}

/** Deletes snapshots and unused data from a full bucket. It does nothing on a disk, which has a reserve. */
export async function freeBucket(
  site: BackupContext,
  snapshots: readonly string[],
  markStaleIndex: Removal['markStaleIndex'],
): Promise<void> {
  await using session = await openForUpkeep(site);
  if (!session.isBucket) return;
  await markStaleIndex();
  await deleteWithoutLock(session, snapshots);
}

/** Returns a session without stale locks, which may use the disk's reserve. */
export async function openForUpkeep(site: BackupContext): Promise<Session> {
  await using stack = new AsyncDisposableStack();
  const session = stack.use(
    await openSession(site, (await readRepository(site)).repository, site.signal, 'upkeep'),
  );
  await unlock(site, session);
  stack.move();
  return session;
}

function unlock({ members, clock }: BackupContext, session: Session): Promise<void> {
  return removeStaleLocks(
    session,
    [os.hostname(), ...(members.known() ?? []).map(({ name }) => name)],
    clock.wallNow(),
  );
}

/**
 * Removes the locks that a power cut has left in a repository. The cluster runs one job at a time, so the
 * locks of its own machines are stale whatever their time. By itself, restic would wait for 30 minutes, or
 * for years after a wrong clock.
 */
export async function removeStaleLocks(
  session: Session,
  ownHosts: readonly string[],
  nowMilliseconds: number,
): Promise<void> {
  const locks = (await runRestic(session, ['list', 'locks', '--no-lock'])).split('\n').filter(Boolean);
  for (const id of locks) {
    const { hostname, time } = JSON.parse(await runRestic(session, ['cat', 'lock', id, '--no-lock']));
    if (!ownHosts.includes(hostname) && Math.abs(nowMilliseconds - Date.parse(time)) < staleMilliseconds)
      return;
  }
  if (locks.length > 0) await runRestic(session, ['unlock', '--remove-all']);
}
