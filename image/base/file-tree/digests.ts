/** Digests of the files in a tree. Each file is read once, however many steps need its digest. */
import { createHash } from 'node:crypto';
import { passingBytes } from './content.ts';
import { type Content, type DirectoryNode, type TreeNode, walk } from './file-tree.ts';

const known = new WeakMap<Content, string>();

/** @returns the SHA-256 digest in lower-case hexadecimal. */
export async function digestOfContent(content: Content): Promise<string> {
  if (!known.has(content)) {
    const hash = createHash('sha256');
    for await (const piece of passingBytes(content)) hash.update(piece);
    known.set(content, hash.digest('hex'));
  }
  return known.get(content)!;
}

/** Returns a digest of all that an archive of the tree has: names, owners, dates, links and contents. */
export async function digestOfTree(root: DirectoryNode): Promise<string> {
  const hash = createHash('sha256');
  const firstPaths = new Map<TreeNode, string>();
  for (const { path, node } of [{ path: '', node: root }, ...walk(root)]) {
    if (!firstPaths.has(node)) firstPaths.set(node, path);
    const { mode, userId, groupId, attributes } = node.ownership;
    const facts = [path, firstPaths.get(node), node.kind, mode, userId, groupId, node.modifiedAt];
    const values = [...attributes].map(([name, value]) => [name, Buffer.from(value).toString('hex')]);
    const content = node.kind === 'file' && (await digestOfContent(node.content));
    hash.update(JSON.stringify([facts, values, content, node.kind === 'link' && node.target]));
  }
  return hash.digest('hex');
}
