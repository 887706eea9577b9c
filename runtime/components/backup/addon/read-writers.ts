/** Reads who has written to the addon's repository, without changing or locking it. */
import { parsePredecessors, predecessorsKey } from '../../../cluster/members/roster.ts';
import { listSnapshots, type Snapshot } from '../repository/catalog.ts';
import { exitCodes, ResticError } from '../restic/output.ts';
import { openSession } from '../restic/session.ts';
import type { BackupContext } from '../site.ts';
import { readRepository } from './own-objects.ts';

export async function readWriters(
  site: BackupContext,
): Promise<{ readonly snapshots: readonly Snapshot[]; readonly ownIds: readonly string[] }> {
  await using session = await openSession(site, (await readRepository(site)).repository, site.signal);
  const snapshots = await listSnapshots(session).catch((error: unknown) => {
    if (error instanceof ResticError && error.exitCode === exitCodes.noRepository) return [];
    throw error;
  });
  const [stored = null] = (await site.store.range({ key: predecessorsKey })).items;
  return { snapshots, ownIds: [site.credentials().clusterId, ...parsePredecessors(stored)] };
}
