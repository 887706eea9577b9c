/** Reaches single small files of a repository without restic, which cannot remove a damaged snapshot. */
import { maxPieceBytes, type Repository, type RepositoryFiles } from '../../../cluster/backup/repository.ts';
import { parseBucket } from '../../../config/buckets/parse-bucket.ts';
import {
  Bucket,
  type BucketAnswer,
  type BucketRequest,
  contentOf,
  wantedRegion,
} from '../../bucket/bucket.ts';

type SmallRequest = Omit<BucketRequest, 'maxBytes'>;

export interface SmallFiles {
  /** Rejects unless the whole file has arrived. */
  readonly read: (name: string) => Promise<Buffer>;
  readonly write: (name: string, bytes: Buffer) => Promise<unknown>;
  readonly remove: (name: string) => Promise<unknown>;
}

export function filesOnDisk(files: RepositoryFiles, folder: string): SmallFiles {
  const below = (name: string) => (folder === '' ? name : `${folder}/${name}`);
  return {
    read: async (name) => {
      const { size, data = '' } = await files({
        action: 'read',
        name: below(name),
        offset: 0,
        length: maxPieceBytes,
      });
      const bytes = Buffer.from(data, 'base64');
      if (bytes.length !== size) throw new Error(`The backups’ file ${name} cannot be read: check the disk.`);
      return bytes;
    },
    write: (name, bytes) =>
      files({ action: 'write', name: below(name), offset: 0, data: bytes.toString('base64'), isLast: true }),
    remove: (name) => files({ action: 'remove', name: below(name) }),
  };
}

export function filesInBucket(repository: Repository, signal: AbortSignal): SmallFiles {
  const send = (request: SmallRequest) => askBucket(repository, request, signal).then(contentOf);
  return {
    read: (path) => send({ method: 'GET', path }),
    write: (path, body) => send({ method: 'PUT', path, body }),
    remove: (path) => send({ method: 'DELETE', path }),
  };
}

/** Resolves with an answer of any status. Rejects with `DownloadError`. */
export async function askBucket(
  repository: Repository,
  request: SmallRequest,
  signal: AbortSignal,
): Promise<BucketAnswer> {
  const { folder, ca, accessKeyId: id, secretAccessKey: secret } = repository;
  const written = `${repository.address.replace(/\/+$/, '')}/${folder}`;
  const sendTo = (given?: string) => {
    const { address, region = 'us-east-1', host } = parseBucket(written, given);
    // Only `locateBucket` decides whether a host names the bucket.
    const location = { address: host?.bucket ? written : address, region, ca };
    return new Bucket(location, { id, secret }, { signal }).send({ ...request, maxBytes: maxPieceBytes });
  };
  const answer = await sendTo(repository.region || undefined);
  // restic finds the region by itself, so the setting may be empty.
  const wanted = wantedRegion(answer);
  return wanted === null ? answer : await sendTo(wanted);
}
