/**
 * Writes a saved volume into the volume of a claim on this node, and compares the files with the snapshot.
 */

import { pause } from '../../../base/clock.ts';
import { eraseFiles } from '../../../base/erase.ts';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { bytesOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { reboundAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { claimRefOf, volumeRefOf } from '../claims.ts';
import { ResticError } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import type { Session } from '../restic/session.ts';
import { openSession } from '../restic/session.ts';
import { startVolumeContainer } from '../restic/volume-container.ts';
import type { BackupContext } from '../site.ts';
import { trashOf } from '../site.ts';
import { measureFiles, privilegedAnnotation } from '../volumes/describe-volume.ts';
import { openVolume, requireNode } from '../volumes/open-volume.ts';
import type { Order } from './orders.ts';
import { readAccess } from './orders.ts';

export type Filling = Pick<Order, 'id' | 'address' | 'source' | 'overwrites'>;

const maxGrowthSeconds = 120;

/**
 * No pod may use the claim. It grows if the files need that: restic fills the small holes of sparse files.
 * @param guard returns a reason to stop, and is called several times a second
 */
export async function fillVolume(
  site: BackupContext,
  claim: ApiObject,
  filling: Filling,
  guard: () => Error | null = () => null,
): Promise<void> {
  const { id, source, overwrites } = filling;
  await using stack = new AsyncDisposableStack();
  const { engine } = requireNode(site).localPods();
  const session = stack.use(
    await openSession(site, await readAccess(site.client, filling, source.folder), site.signal),
  );
  const volume = await openVolume(site, claim, stack);
  const { directory } = volume;
  const { restic, sync } = stack.use(
    await startVolumeContainer(
      engine,
      session,
      new Map([[source.directory, { directory, failure: () => volume.failure() ?? guard() }]]),
      'write',
      source.isPrivileged,
    ),
  );
  if (source.isPrivileged)
    await annotate(site.client, volumeRefOf(claim), { [privilegedAnnotation]: 'true' });
  // restic makes no holes in an existing file, and cannot replace every kind of file by another.
  const canResume = overwrites === 'nothing' && source.hasHoles === false;
  for (;;) {
    if (!canResume && (await measureFiles(site, directory)).files > 1) {
      // The files stay if the repository cannot be reached.
      await (overwrites
        ? runRestic(session, ['cat', 'snapshot', '--no-lock', source.snapshot])
        : readSavedVolume(session, source));
      await eraseFiles(
        trashOf(site),
        directory,
        { reason: 'replaced', record: `the restore ${id}` },
        { keepsTop: true },
      );
    }
    try {
      // Without a lock, a key that can only read is enough, and a stale lock is no obstacle.
      const options = ['--target=/volumes', '--delete', '--sparse', '--verify', '--no-lock'];
      await restic(['restore', `${source.snapshot}:/volumes`, `--include=/${source.directory}`, ...options]);
      return void (await sync());
    } catch (error) {
      if (!(error instanceof ResticError && (await enlarge(site, claim, error)))) throw error;
      // This applies the new quota.
      await openVolume(site, claim, stack);
    }
  }
}

/** Reads and checks every block, and stores nothing. */
export async function readSavedVolume(session: Session, { snapshot, directory }: SavedVolume): Promise<void> {
  await runRestic(session, [
    'dump',
    '--no-lock',
    '--no-cache',
    '--target=/dev/null',
    snapshot,
    `/volumes/${directory}`,
  ]);
}

/** Doubles the claim if its own size has stopped restic. Returns whether it has grown. */
async function enlarge(
  { client, clock, signal }: BackupContext,
  claim: ApiObject,
  { stderr }: ResticError,
): Promise<boolean> {
  const read = () => client.get(volumeRefOf(claim));
  const volume = await read();
  const limit =
    recordOf(volume) === null ? /\/volumes\/.*: disk quota exceeded/ : /\/volumes\/.*: no space left/;
  if (!limit.test(stderr)) return false;
  const storage = `${Math.ceil((2 * bytesOf(volume.spec?.capacity?.storage)) / 2 ** 20)}Mi`;
  const body = {
    metadata: { annotations: { [reboundAnnotation]: 'restore' } },
    spec: { resources: { requests: { storage } } },
  };
  // A class may forbid growth. restic's own error then says what to do.
  if (!(await client.patch(claimRefOf(claim.metadata), { kind: 'merge', body }).catch(() => null)))
    return false;
  for (let second = 0; second < maxGrowthSeconds && !signal.aborted; second += 1) {
    if (bytesOf((await read()).spec?.capacity?.storage) >= bytesOf(storage)) return true;
    await pause(clock, 1_000, signal);
  }
  return false;
}
