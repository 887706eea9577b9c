/**
 * Frees space in a bucket that refuses every upload. restic cannot, because it first writes a lock, and then
 * a new index. So this only deletes: snapshots, and the packs that no remaining snapshot needs. The index
 * still lists those packs, which restores tolerate. A backup would rely on them, so the index is repaired
 * before it.
 */
import { runRestic } from '../restic/run-restic.ts';
import type { Session } from '../restic/session.ts';

/**
 * @param snapshots a backup's own snapshot comes before those that it uses, so that no backup is left damaged
 */
export async function deleteWithoutLock(session: Session, snapshots: readonly string[]): Promise<void> {
  const list = async (kind: string) =>
    (await runRestic(session, ['list', kind, '--no-lock'])).match(/\w{64}/g) ?? [];
  if ((await list('locks')).length > 0)
    throw new Error('The bucket is full, and another program has locked the repository: try again later.');
  for (const id of snapshots) await session.smallFiles.remove(`snapshots/${id}`);
  const options = [...session.options.filter((one) => one !== '--quiet'), '--verbose=2'];
  const words = ['prune', '--dry-run', '--no-lock', '--max-repack-size=0'];
  const report = await runRestic({ ...session, options }, words);
  for (const id of unusedPacksIn(report, await list('packs')))
    await session.smallFiles.remove(`data/${id.slice(0, 2)}/${id}`);
}

/**
 * Reads the output of `prune --dry-run`. It shortens the IDs, so one that fits two packs is left out. Pure.
 */
export function unusedPacksIn(report: string, packs: readonly string[]): readonly string[] {
  const lists = report.matchAll(
    /^Would have removed the following (?:unreferenced|no longer used) packs:\n(.*)/gm,
  );
  const byPrefix = Map.groupBy(packs, (id) => id.slice(0, 8));
  return [...lists]
    .flatMap(([, list = '']) => list.match(/\b[0-9a-f]{8}\b/g) ?? [])
    .map((prefix) => byPrefix.get(prefix) ?? [])
    .flatMap((fitting) => (fitting.length === 1 ? fitting : []));
}
