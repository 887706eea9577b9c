/** Collects the facts from which `trivet restore --claim` makes its plan. It changes nothing. */
import type { AdminResult, ValidParams } from '../../../admin/methods.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { readAppliedReleases } from '../../manifests/state/applied-releases.ts';
import { readRepository } from '../addon/own-objects.ts';
import { claimRefOf } from '../claims.ts';
import { findSavedClaim } from '../repository/choose-claim.ts';
import { openSession } from '../restic/session.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import { readWritingImages } from '../volumes/writing-images.ts';

export async function readClaimFacts(
  site: BackupContext,
  { claim, target, id, repository }: ValidParams<'restore.claimFacts'>,
  signal: AbortSignal,
): Promise<AdminResult<'restore.claimFacts'>> {
  requireQuorum(site);
  const facts = {
    running: await readAppliedReleases(site.client),
    writers: await readWritingImages(site.client, target),
    exists: (await site.client.find(claimRefOf(target))) !== null,
  };
  if (repository === undefined) return facts;
  await using session = await openSession(site, await reachRepository(site, repository), signal);
  const { backup, manifest } = await findSavedClaim(session, {
    id,
    claim,
    clusterId: site.credentials().clusterId,
  });
  return { ...facts, saved: { backup, manifest } };
}

/** Returns the repository with an address that every node can use. */
export async function reachRepository(site: BackupContext, named: Repository | 'addon'): Promise<Repository> {
  if (named === 'addon') return (await readRepository(site)).repository;
  // A disk without a node is one of this machine.
  return { ...named, address: named.address.replace(/^(?=:)/, site.credentials().nodeId) };
}
