/**
 * Fetches a commit of a Git repository: either the pinned commit, or the signed commit that a branch or tag
 * points to.
 */
import type { ManifestSource } from '../../../../config/manifests-schema.ts';
import type { FetchRequest, SourceFiles } from './fetched.ts';
import {
  contentOf,
  descends,
  filesOf,
  headersOf,
  missingBlobs,
  signatureOfCommit,
  signatureOfTag,
} from './git-objects.ts';
import type { GitObjects } from './git-pack.ts';
import { type GitRemote, openRemote } from './git-remote.ts';
import { SourceError } from './source-error.ts';
import { requireSignature } from './ssh-signature.ts';

const namespace = 'git';

/** Returns null if the cluster has already accepted this commit. Rejects with `SourceError`. */
export async function fetchRepository(address: string, request: FetchRequest): Promise<SourceFiles | null> {
  const { source, credentials, accepted, hasList } = request;
  const remote = await openRemote({ url: new URL(address), credentials });
  const { folder = '' } = source;
  const fetchCommit = folder === '' ? remote.fetchSnapshot : remote.fetchOutline;
  const filesAt = async (objects: GitObjects, commit: string): Promise<SourceFiles> => {
    const content = contentOf(objects, 'commit', commit);
    const missing = missingBlobs(objects, content, folder);
    const blobs = missing.length === 0 ? [] : await remote.fetchBlobs(commit, missing);
    const files = filesOf(new Map([...objects, ...blobs]), content, folder);
    return { revision: { kind: 'git', commit }, files };
  };
  if (source.commit !== undefined) return filesAt(await fetchCommit(source.commit), source.commit);
  const ref = source.tag === undefined ? `refs/heads/${source.branch}` : `refs/tags/${source.tag}`;
  const id = remote.refs.get(ref);
  if (id === undefined) throw new SourceError(`The repository has no ${ref}: push it, or correct the name.`);
  const since = accepted?.kind === 'git' ? accepted.commit : null;
  if (hasList && (remote.refs.get(`${ref}^{}`) ?? id) === since) return null;
  const objects = await fetchCommit(id);
  const commit = signedCommit(objects, id, source);
  if (since !== null && !descends(objects, { commit, since }))
    await requireDescent(remote, { commit, since }, source.name);
  return filesAt(objects, commit);
}

/**
 * Returns the id of the commit, after checking that a key in `signers` has signed the commit or its tag.
 * @param id a commit or an annotated tag
 */
function signedCommit(objects: GitObjects, id: string, { tag, signers = [] }: ManifestSource): string {
  const object = objects.get(id);
  const annotation = object?.type === 'tag' ? object.content : null;
  const ofTag = annotation === null ? null : signatureOfTag(annotation);
  if (ofTag !== null) {
    requireSignature({ ...ofTag, title: `The tag ${tag ?? id}`, namespace }, signers);
    const signed = Buffer.from(ofTag.data);
    // A server could offer a signed tag under any name. So check the name inside the tag, which the signature
    // covers.
    if (headersOf(signed, 'tag')[0] !== tag)
      throw new SourceError(`The tag ${tag ?? id} was signed under another name: make it with "git tag -s".`);
    return targetOf(signed);
  }
  const commit = annotation === null ? id : targetOf(annotation);
  const signature = signatureOfCommit(contentOf(objects, 'commit', commit));
  requireSignature({ ...signature, title: `The commit ${commit}`, namespace }, signers);
  return commit;
}

function targetOf(tag: Buffer): string {
  const [id = ''] = headersOf(tag, 'object');
  if (!/^[0-9a-f]{40}$/.test(id)) throw new SourceError('The tag is damaged: run "git fsck".');
  return id;
}

/**
 * Prevents a rollback to an older commit. Old commits still have valid signatures, so only the history can
 * show that a commit is newer.
 */
async function requireDescent(
  remote: GitRemote,
  range: { readonly commit: string; readonly since: string },
  name: string,
): Promise<void> {
  const advice = `To accept it all the same: kubectl delete secret -n kube-system trivet-manifests-${name}`;
  const history = await remote.fetchHistory(range).catch((error: unknown) => {
    if (!(error instanceof SourceError)) throw error;
    throw new SourceError(
      `The history of the commit ${range.commit} cannot be checked. ${error.message} ${advice}`,
      { cause: error },
    );
  });
  if (descends(history, range)) return;
  throw new SourceError(
    `The commit ${range.commit} does not descend from the accepted commit ${range.since}: the server has an old copy, or the history was rewritten. ${advice}`,
  );
}
