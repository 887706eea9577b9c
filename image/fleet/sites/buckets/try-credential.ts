/**
 * Tries what a site's credential may do in the bucket. The site may be running, so an existing file is only
 * written with its own content. Other sites' files are never touched: decoys stand in for them.
 */
import { messageOf } from '../../../../runtime/base/message-of.ts';
import {
  Bucket,
  type BucketAnswer,
  type BucketRequest,
  codeOf,
  contentOf,
} from '../../../../runtime/components/bucket/bucket.ts';
import { replaceFile } from '../../../../runtime/components/bucket/replace-file.ts';
import { backupFolderOf, maxFileBytes, pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import type { SiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';

export interface Verdict {
  readonly site: string;
  /** Why the trial has ended early. */
  readonly failure: string | null;
  /** Such as "read its configuration". */
  readonly lacking: readonly string[];
  readonly excess: readonly string[];
}

interface Probe {
  readonly what: string;
  readonly path: string;
  readonly needed: readonly Method[];
  readonly forbidden: readonly Method[];
}

type TriedKey = Pick<SiteKey, 'name' | 'bucket' | 'credential' | 'hasBackups'>;
type Method = keyof typeof verbs;
const verbs = { GET: 'read', PUT: 'write', DELETE: 'delete' } as const;
const placeholder = Buffer.from('trivet fleet check has written this file. It can be deleted.\n');
const maxBytes = maxFileBytes.bundle;

function probesOf({ name: site, hasBackups }: TriedKey): readonly Probe[] {
  // No site's name has an underscore. The common start reveals a policy such as `oslo*`, which has `oslo-2`.
  const decoy = `${site}-_check`;
  const foreign = { needed: [], forbidden: ['GET', 'PUT', 'DELETE'] } as const;
  const readOnly = { needed: ['GET'], forbidden: ['PUT', 'DELETE'] } as const;
  return [
    { what: 'its report', path: pathOf('report', site), needed: ['PUT', 'GET'], forbidden: [] },
    { what: 'its answers', path: pathOf('bundle', site), needed: ['PUT'], forbidden: [] },
    { what: 'its configuration', path: pathOf('configuration', site), ...readOnly },
    { what: 'its requests', path: pathOf('request', site), ...readOnly },
    { what: 'container images', path: `images/${decoy}`, needed: ['GET'], forbidden: ['PUT', 'DELETE'] },
    {
      what: 'its backups',
      path: `${backupFolderOf(site)}_check`,
      needed: hasBackups ? foreign.forbidden : [],
      forbidden: [],
    },
    { what: 'other sites’ backups', path: `${backupFolderOf(decoy)}_check`, ...foreign },
    { what: 'other sites’ reports', path: pathOf('report', decoy), ...foreign },
    { what: 'other sites’ answers', path: pathOf('bundle', decoy), ...foreign },
    { what: 'other sites’ orders', path: pathOf('configuration', decoy), ...foreign },
  ];
}

/** @param own the same bucket with the operator's credential */
export async function tryCredential(key: TriedKey, own: Bucket): Promise<Verdict> {
  const bucket = new Bucket(key.bucket, key.credential);
  const verdict = { site: key.name, failure: null, lacking: [] as string[], excess: [] as string[] };
  const may = async (request: Omit<BucketRequest, 'maxBytes'>) =>
    isAllowed(await bucket.send({ ...request, maxBytes }));
  try {
    if (
      bucket.isS3 &&
      (await may({
        method: 'GET',
        path: null,
        query: { 'list-type': '2', 'max-keys': '1', prefix: bucket.prefix },
      }))
    )
      verdict.excess.push('list the bucket');
    const ownFolder = { 'list-type': '2', prefix: bucket.prefix + backupFolderOf(key.name) };
    if (bucket.isS3 && key.hasBackups && !(await may({ method: 'GET', path: null, query: ownFolder })))
      verdict.lacking.push('list its backups');
    for (const { what, path, needed, forbidden } of probesOf(key))
      await withFile(own, path, async (body) => {
        for (const method of [...needed, ...forbidden]) {
          if (method === 'DELETE' && body !== placeholder) continue;
          const isGranted = await may({ method, path, ...(method === 'PUT' && { body }) });
          if (isGranted !== needed.includes(method))
            verdict[isGranted ? 'excess' : 'lacking'].push(`${verbs[method]} ${what}`);
        }
      });
    return verdict;
  } catch (error) {
    return { ...verdict, failure: messageOf(error) };
  }
}

/** Throws unless the operator's credential may write, read and delete, so that no placeholder stays. */
export async function tryOwnCredential(own: Bucket): Promise<void> {
  await withFile(own, pathOf('configuration', '_check'), async () => {});
}

/** Amazon refuses to read a missing file as it refuses a missing right, so the file must exist. */
async function withFile(own: Bucket, path: string, use: (content: Buffer) => Promise<void>): Promise<void> {
  const content = await fillIfMissing(own, path);
  if (!content.equals(placeholder)) return await use(content);
  try {
    await use(placeholder);
  } finally {
    await removePlaceholder(own, path);
  }
}

/** Returns the file's content. Requests are written without the fleet's lock, so the write is conditional. */
async function fillIfMissing(own: Bucket, path: string): Promise<Buffer> {
  const read = () => own.send({ method: 'GET', path, maxBytes });
  const found = await read();
  if (found.status !== 404) return contentOf(found);
  return (await replaceFile(own, path, placeholder, found)) ? placeholder : contentOf(await read());
}

async function removePlaceholder(own: Bucket, path: string): Promise<void> {
  const found = await own.send({ method: 'GET', path, maxBytes });
  if (found.status === 404 || !contentOf(found).equals(placeholder)) return;
  const headers = { 'if-match': found.headers.etag ?? '*' };
  const { status } = await own.send({ method: 'DELETE', path, headers, maxBytes });
  // If the file is unchanged after a refusal, the server may not support the condition.
  if (status >= 300 && (await own.get(path, maxBytes))?.equals(placeholder))
    contentOf(await own.send({ method: 'DELETE', path, maxBytes }));
}

/** Throws if the answer says nothing about the right. */
function isAllowed(answer: BucketAnswer): boolean {
  const code = codeOf(answer) ?? '';
  if (code === 'InvalidAccessKeyId')
    throw new Error('The server does not know the credential: register it from credentials.csv.');
  if (code === 'SignatureDoesNotMatch')
    throw new Error('The server has another secret key for the credential: register it again.');
  if ([401, 403, 404, 405].includes(answer.status)) return false;
  contentOf(answer);
  return true;
}
