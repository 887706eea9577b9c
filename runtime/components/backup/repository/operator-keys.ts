/**
 * Keeps the repository's password beside the backups, encrypted for each operator. The copies are the tags of
 * a snapshot in a second repository, which has no password. So restic remains the only client of the bucket.
 */
import { hash } from 'node:crypto';
import { sealForOperator } from '../../../cluster/backup/operator-copies.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { runRestic } from '../restic/run-restic.ts';
import { type Machine, openSession } from '../restic/session.ts';
import { listSnapshots, provideRepository, tagged } from './catalog.ts';

const beside = (repository: Repository): Repository => ({ ...repository, folder: 'operators', password: '' });

export async function readOperatorCopies(
  machine: Machine,
  repository: Repository,
  signal: AbortSignal,
): Promise<readonly string[]> {
  await using session = await openSession(machine, beside(repository), signal);
  return (await listSnapshots(session)).flatMap((snapshot) => tagged(snapshot, 'copy'));
}

/**
 * Call this only after the password has opened the repository. Otherwise, another cluster's copies would be
 * replaced.
 * @param keyId changes with the password
 */
export async function writeOperatorCopies(
  machine: Machine,
  repository: Repository,
  { operators, keyId }: { readonly operators: readonly string[]; readonly keyId: string },
  signal: AbortSignal,
): Promise<void> {
  if (operators.length === 0) return;
  await using session = await openSession(machine, beside(repository), signal);
  const wanted = hash('sha256', [keyId, ...operators.toSorted()].join());
  const snapshots = await provideRepository(session);
  const outdated = snapshots.filter((one) => tagged(one, 'for')[0] !== wanted).map(({ id }) => id);
  if (outdated.length > 0) await runRestic(session, ['unlock', '--remove-all']);
  if (outdated.length === snapshots.length) {
    const copies = operators.map((key) => `--tag=copy=${sealForOperator(repository.password, key)}`);
    // A snapshot needs some file.
    await runRestic(session, ['backup', '--host=trivet', `--tag=for=${wanted}`, ...copies, '/dev/null']);
  }
  if (outdated.length > 0) await runRestic(session, ['forget', ...outdated]);
}
