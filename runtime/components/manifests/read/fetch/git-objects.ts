/** Reads Git's commits, tags and trees (gitformat-signature). Pure. */
import { isHidden } from '../parse/list-manifests.ts';
import type { SourceFile } from './fetched.ts';
import type { GitObject, GitObjects } from './git-pack.ts';
import { requireWithin } from './limits.ts';
import { stepsOf } from './path-steps.ts';
import { SourceError } from './source-error.ts';
import type { SignedData } from './ssh-signature.ts';

/** @throws SourceError */
export function contentOf(objects: GitObjects, type: GitObject['type'], id: string): Buffer {
  const object = objects.get(id);
  if (object?.type === type) return object.content;
  throw new SourceError(
    `The Git server has not sent a ${type} with the id ${id}: check the id and the server.`,
  );
}

/** Returns the values of a header of a commit or tag, such as `parent`. */
export function headersOf(content: Buffer, name: string): readonly string[] {
  const [head = ''] = content.toString('utf8').split('\n\n', 1);
  return head
    .split('\n')
    .flatMap((line) => (line.startsWith(`${name} `) ? [line.slice(name.length + 1)] : []));
}

type Signature = Pick<SignedData, 'data' | 'signature'>;

/**
 * The signature of a commit is one of its headers, and covers all other bytes. `signature` is empty if the
 * commit is not signed.
 */
export function signatureOfCommit(commit: Buffer): Signature {
  // Latin-1 keeps all bytes, whatever the encoding of the message.
  const text = commit.toString('latin1');
  const [head = ''] = text.split('\n\n', 1);
  const { 0: signature = '', index = 0 } = /\ngpgsig [^\n]*(\n [^\n]*)*/.exec(head) ?? {};
  return {
    signature,
    data: Buffer.from(text.slice(0, index) + text.slice(index + signature.length), 'latin1'),
  };
}

/** The signature of a tag follows its message. Returns null if the tag has no SSH signature. */
export function signatureOfTag(tag: Buffer): Signature | null {
  const at = tag.lastIndexOf('\n-----BEGIN SSH SIGNATURE-----') + 1;
  return at === 0 ? null : { signature: tag.toString('latin1', at), data: tag.subarray(0, at) };
}

/** Whether `since` is `commit` or one of its ancestors. Only the commits in `objects` are searched. */
export function descends(
  objects: GitObjects,
  { commit, since }: { readonly commit: string; readonly since: string },
): boolean {
  const reached = new Set([commit]);
  // The loop also visits the ids that it adds.
  for (const id of reached) {
    const object = objects.get(id);
    if (object?.type === 'commit')
      for (const parent of headersOf(object.content, 'parent')) reached.add(parent);
  }
  return reached.has(since);
}

const modes = { folder: '40000', link: '120000', submodule: '160000' };

/**
 * Returns the files in a folder of a commit, and in the folders below it. Hidden files and folders are left
 * out.
 * @throws SourceError
 */
export function filesOf(objects: GitObjects, commit: Buffer, folder: string): readonly SourceFile[] {
  return listFiles(objects, commit, folder).map(({ path, mode, id }) => ({
    path,
    bytes: mode === modes.link ? null : contentOf(objects, 'blob', id),
  }));
}

/** Returns the ids of the contents that `filesOf` needs, and that `objects` lacks. */
export function missingBlobs(objects: GitObjects, commit: Buffer, folder: string): readonly string[] {
  return [...new Set(listFiles(objects, commit, folder).map(({ id }) => id))].filter(
    (id) => !objects.has(id),
  );
}

function listFiles(objects: GitObjects, commit: Buffer, folder: string): readonly TreeEntry[] {
  const entriesOf = (id: string) => parseTree(contentOf(objects, 'tree', id));
  let entries = entriesOf(headersOf(commit, 'tree')[0] ?? '');
  for (const step of stepsOf(folder)) {
    const found = entries.find(({ path, mode }) => path === step && mode === modes.folder);
    if (found === undefined) throw new SourceError(`The commit has no folder ${folder}: correct "folder".`);
    entries = entriesOf(found.id);
  }
  const files: TreeEntry[] = [];
  // The loop also visits the entries that it appends.
  for (const { path, mode, id } of entries) {
    requireWithin('entries', entries.length);
    if (isHidden(path)) continue;
    if (mode === modes.submodule)
      throw new SourceError(
        `${path} is a submodule: make it a source of its own, or choose another "folder".`,
      );
    if (mode !== modes.folder) files.push({ path, mode, id });
    else for (const entry of entriesOf(id)) entries.push({ ...entry, path: `${path}/${entry.path}` });
  }
  return files;
}

interface TreeEntry {
  readonly mode: string;
  readonly path: string;
  readonly id: string;
}

/** Each entry is a mode, a space, a name, a zero byte, and an id of 20 bytes. */
function parseTree(tree: Buffer): TreeEntry[] {
  const entries: TreeEntry[] = [];
  for (let at = 0; at < tree.length;) {
    const [space, zero] = [tree.indexOf(' ', at), tree.indexOf(0, at)];
    if (space < 0 || zero < space)
      throw new SourceError('A folder of the commit is damaged: run "git fsck".');
    const mode = tree.toString('latin1', at, space).replace(/^0+/, '');
    at = zero + 21;
    entries.push({
      mode,
      path: tree.toString('utf8', space + 1, zero),
      id: tree.toString('hex', zero + 1, at),
    });
    requireWithin('entries', entries.length);
  }
  return entries;
}
