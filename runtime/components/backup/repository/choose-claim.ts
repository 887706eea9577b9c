/**
 * Chooses the backup from which one claim is restored. Where that would be a guess, the operator must say.
 */

import { findSavedVolume, megabytes } from '../../../cluster/backup/manifest.ts';
import type { StoredBackup } from '../../../cluster/backup/repository.ts';
import type { Session } from '../restic/session.ts';
import { backupsIn, chooseBackup, claimsIn, listSnapshots, readManifest } from './catalog.ts';

export interface ClaimQuery {
  readonly claim: string;
  /** '' for the newest backup that has the claim. */
  readonly id: string;
  readonly clusterId: string;
}

export async function findSavedClaim(session: Session, query: ClaimQuery) {
  const { claim, id } = query;
  const snapshots = await listSnapshots(session);
  const backups = backupsIn(snapshots);
  const backup =
    id === '' ? chooseForClaim(await withClaims(session, backups), query) : chooseBackup(backups, id);
  const manifest = await readManifest(session, backup);
  const source = findSavedVolume(manifest, claim);
  if (!snapshots.some((one) => one.id === source.snapshot))
    throw new Error(
      `The backup ${backup.id} has lost data of ${claim}: choose another one from "trivet backups" with --backup ID.`,
    );
  if (id === '' && source.consistency === 'torn')
    throw new Error(
      `In the newest backup, ${claim} was copied while it changed. Choose that with --backup ${backup.id}, or another one from "trivet backups".`,
    );
  return { backup, manifest, source };
}

/** Adds the claims of the backups that name them only in their manifests. */
export async function withClaims(
  session: Session,
  backups: readonly StoredBackup[],
): Promise<readonly StoredBackup[]> {
  const all = [];
  for (const backup of backups) {
    const isUnknown = backup.claims.length < backup.volumes && !backup.isDamaged;
    all.push(isUnknown ? { ...backup, claims: claimsIn(await readManifest(session, backup)) } : backup);
  }
  return all;
}

/**
 * Returns the backups in which to look for a namespace: the newest, and then the newest with a claim of it.
 * Throws if one of its claims was created anew, because the manifests may have made it empty again.
 */
export function backupsForNamespace(
  backups: readonly StoredBackup[],
  namespace: string,
  clusterId: string,
): readonly StoredBackup[] {
  const claimsOf = ({ claims }: StoredBackup) => claims.filter(({ key }) => key.startsWith(`${namespace}/`));
  const newestOf = (some: readonly StoredBackup[]) =>
    some.find((one) => one.clusterId === clusterId) ?? some[0];
  const newest = newestOf(backups) ?? chooseBackup(backups, '');
  const having = newestOf(backups.filter((one) => claimsOf(one).length > 0)) ?? newest;
  for (const { key } of claimsOf(having)) chooseForClaim(backups, { claim: key, id: '', clusterId });
  return [...new Set([newest, having])];
}

/** The cluster's own backups come first, because another cluster may be a rehearsal. */
export function chooseForClaim(
  backups: readonly StoredBackup[],
  { claim, clusterId }: ClaimQuery,
): StoredBackup {
  const having = backups.flatMap((backup) =>
    backup.claims.filter(({ key }) => key === claim).map((saved) => ({ ...saved, backup })),
  );
  const newest = having.find(({ backup }) => backup.clusterId === clusterId) ?? having[0];
  if (newest === undefined) return chooseBackup(backups, '');
  const former = having.slice(having.indexOf(newest)).find(({ uid, wasRestored, backup }) => {
    const isRehearsal = wasRestored && backup.clusterId !== newest.backup.clusterId;
    return uid !== newest.uid && !isRehearsal;
  });
  if (former === undefined || newest.wasRestored) return newest.backup;
  const [before, after] = [former, newest].map(
    ({ backup, bytes }) => `--backup ${backup.id} (${backup.madeAt}, ${megabytes(bytes)})`,
  );
  throw new Error(
    `The PVC ${claim} was deleted and created anew. Choose its last backup before that with ${before}, or the newest with ${after}.`,
  );
}
