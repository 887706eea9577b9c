/**
 * Finds the repository of an address that has its bucket in the host. restic always takes the first step of
 * the path for the bucket. So a repository that was made with the unchanged address is in that other bucket.
 */
import { messageOf } from '../../../base/message-of.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { parseBucket } from '../../../config/buckets/parse-bucket.ts';
import { contentOf } from '../../bucket/bucket.ts';
import { askBucket } from './small-files.ts';

/** Returns the repository with the address for restic. Other addresses stay, and cause no request. */
export async function locateBucket(repository: Repository, signal: AbortSignal): Promise<Repository> {
  const { address, region = '', host } = parseBucket(repository.address, repository.region || undefined);
  if (!repository.address.startsWith('s3:http') || !host?.bucket) return repository;
  const meant = { ...repository, address, region };
  // restic takes any host of Amazon that begins like `s3-` for an endpoint, and replaces it.
  const isReplaced = host.provider === 'Amazon S3' && /^s3./.test(host.bucket);
  const earlier = isReplaced
    ? { ...repository, address: repository.address.replace(`//${host.bucket}.`, '//') }
    : repository;
  const found = await readConfig(earlier, signal).catch((error: unknown) => {
    // A provider's certificate does not cover a bucket with a dot, so restic has never reached this host.
    if (messageOf(error).includes('ERR_TLS_CERT_ALTNAME_INVALID')) return null;
    throw error;
  });
  // If the server reads the bucket from the host, both addresses give the same file.
  return found === null || (await readConfig(meant, signal))?.equals(found) ? meant : earlier;
}

/** Rejects for a passing failure, so that it never starts a second repository. */
async function readConfig(repository: Repository, signal: AbortSignal): Promise<Buffer | null> {
  const answer = await askBucket({ ...repository, folder: '' }, { method: 'GET', path: 'config' }, signal);
  return answer.status >= 300 && answer.status <= 404 ? null : contentOf(answer);
}
