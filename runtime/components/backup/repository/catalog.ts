/**
 * Finds the backups among the snapshots of a repository. A backup is one snapshot with the datastore and the
 * manifest. It is written last, so a run that was cut off is never taken for a backup.
 */
import {
  claimKey,
  faultsOf,
  type Manifest,
  manifestSchema,
  snapshotsOf,
} from '../../../cluster/backup/manifest.ts';
import type { StoredBackup, StoredClaim } from '../../../cluster/backup/repository.ts';
import { exitCodes, ResticError } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import type { Session } from '../restic/session.ts';

export const [datastoreFile, manifestFile] = ['datastore.backup', 'manifest.json'];
/** Marks a backup from before the commands of pods. It counts only until its run has stored the final one. */
export const interimTag = 'interim';

export interface Snapshot {
  readonly id: string;
  /** The ID of the cluster. */
  readonly hostname: string;
  readonly time?: string;
  readonly tags?: readonly string[];
  readonly original?: string;
}

/** Returns the damaged snapshot from which a repair has made this one; otherwise ''. */
export function remainsOf({ tags = [], original = '' }: Snapshot): string {
  return tags.includes('repaired') ? original : '';
}

export async function listSnapshots(session: Session): Promise<readonly Snapshot[]> {
  return JSON.parse(await runRestic(session, ['snapshots', '--json', '--no-lock']));
}

/** Like `listSnapshots`, but creates a missing repository. */
export async function provideRepository(session: Session): Promise<readonly Snapshot[]> {
  try {
    return await listSnapshots(session);
  } catch (error) {
    if (!(error instanceof ResticError) || error.exitCode !== exitCodes.noRepository) throw error;
    await runRestic(session, ['init']);
    return [];
  }
}

/** Returns the values of the tags `NAME=VALUE`. */
export function tagged({ tags = [] }: Snapshot, name: string): readonly string[] {
  return tags.flatMap((tag) => (tag.startsWith(`${name}=`) ? tag.slice(name.length + 1) : []));
}

/** The tags have all that a list and the retention need, so that they read no manifests. */
export function tagsOf(number: number, madeAt: string, manifest: Manifest): readonly string[] {
  return [
    `backup=${number}`,
    `made=${madeAt}`,
    `complete=${faultsOf(manifest).length === 0}`,
    `claims=${manifest.volumes.length}`,
    `bytes=${[...manifest.volumes, ...manifest.images].reduce((sum, { bytes }) => sum + bytes, 0)}`,
    ...snapshotsOf(manifest).map((id) => `uses=${id}`),
    ...claimsIn(manifest).map(
      ({ key, uid, bytes, wasRestored }) => `claim=${key}:${uid}:${bytes}:${wasRestored}`,
    ),
  ];
}

export function claimsIn({ volumes }: Manifest): readonly StoredClaim[] {
  return volumes.map(({ uid, bytes, wasRestored = false, ...names }) => ({
    key: claimKey(names),
    uid,
    bytes,
    wasRestored,
  }));
}

function parseClaim(tag: string): StoredClaim {
  const [key = '', uid = '', bytes, wasRestored] = tag.split(':');
  return { key, uid, bytes: Number(bytes), wasRestored: wasRestored === 'true' };
}

export const shortId = (snapshot: string): string => snapshot.slice(0, 8);

/** Returns the newest backup first. */
export function backupsIn(snapshots: readonly Snapshot[]): readonly StoredBackup[] {
  const present = new Set(snapshots.map(({ id }) => id));
  const isDamaged = (one: Snapshot) =>
    remainsOf(one) !== '' || tagged(one, 'uses').some((id) => !present.has(id));
  const runOf = (one: Snapshot) => `${one.hostname} ${tagged(one, 'made')}`;
  const isFinal = ({ tags }: Snapshot) => !tags?.includes(interimTag);
  const finished = new Set(snapshots.filter(isFinal).map(runOf));
  return snapshots
    .filter((one) => isFinal(one) || !finished.has(runOf(one)))
    .map((one) => ({
      id: shortId(one.id),
      number: Number(tagged(one, 'backup')[0]),
      madeAt: tagged(one, 'made')[0] ?? '',
      clusterId: one.hostname,
      isComplete: tagged(one, 'complete')[0] === 'true' && !isDamaged(one),
      isDamaged: isDamaged(one),
      volumes: Number(tagged(one, 'claims')[0]),
      bytes: Number(tagged(one, 'bytes')[0]),
      snapshot: one.id,
      uses: tagged(one, 'uses'),
      claims: tagged(one, 'claim').map(parseClaim),
    }))
    .filter(({ number }) => number > 0)
    .sort((a, b) => b.number - a.number);
}

/** A cluster that has made no backup for this long was replaced by the one that has. */
const rivalMilliseconds = 7 * 86_400_000;

/** @param id '' for the newest backup. A site is restored from an incomplete one only by its ID. */
export function chooseBackup(backups: readonly StoredBackup[], id: string, purpose?: 'site'): StoredBackup {
  const chosen = backups.find((backup) => id === '' || backup.id === id);
  if (chosen === undefined)
    throw new Error(
      id === ''
        ? 'The repository has no backups yet.'
        : 'No backup has this ID: "trivet backups" lists them.',
    );
  if (id !== '' || purpose !== 'site') return chosen;
  const rival = backups.find(({ clusterId }) => clusterId !== chosen.clusterId);
  if (rival && Date.parse(chosen.madeAt) - Date.parse(rival.madeAt) < rivalMilliseconds)
    throw new Error(
      `Two clusters have made backups here lately, and one may be a rehearsal. Choose ${[chosen, rival].map((one) => `--backup ${one.id} (${one.madeAt}, cluster ${shortId(one.clusterId)})`).join(' or ')}.`,
    );
  if (chosen.isComplete) return chosen;
  const complete = backups.find(({ isComplete }) => isComplete);
  const other = complete ? `, or the complete one of ${complete.madeAt} with --backup ${complete.id}` : '';
  throw new Error(`The newest backup is incomplete. Choose it with --backup ${chosen.id}${other}.`);
}

export async function readManifest(session: Session, { snapshot }: StoredBackup): Promise<Manifest> {
  const text = await runRestic(session, ['dump', '--no-lock', snapshot, `/${manifestFile}`]);
  const { data } = manifestSchema.safeParse(JSON.parse(text));
  if (data === undefined)
    throw new Error('This version cannot read the backup: use the version that made it.');
  return data;
}
