/** Reads the files of an image's tree as a process in the container would see them. */
import { open } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { contentBytes } from '../../base/file-tree/content.ts';
import type { DirectoryNode, FileNode, TreeNode } from '../../base/file-tree/file-tree.ts';

/** The kernel follows this many links in one path, and then fails. */
const maxLinks = 40;

/** Returns the node at an absolute path. Follows all links, but never out of the tree. */
export function nodeAt(root: DirectoryNode, file: string): TreeNode | undefined {
  return wayTo(root, file)?.at(-1)?.node;
}

/** Returns the path without links, or undefined if nothing is there. */
export function realPathAt(root: DirectoryNode, file: string): string | undefined {
  const names = wayTo(root, file)?.map(({ name }) => name);
  return names && (names.join('/') || '/');
}

function wayTo(root: DirectoryNode, file: string) {
  const way: { name: string; node: TreeNode }[] = [{ name: '', node: root }];
  const waiting = file.split('/').reverse();
  for (let links = 0, name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    const current = way.at(-1)!.node;
    if (current.kind !== 'directory') return undefined;
    if (name === '..' && way.length > 1) way.pop();
    if (['', '.', '..'].includes(name)) continue;
    const next = current.entries.get(name);
    if (next === undefined) return undefined;
    if (next.kind !== 'link') way.push({ name, node: next });
    else {
      links += 1;
      if (links > maxLinks) return undefined;
      if (next.target.startsWith('/')) way.splice(1);
      waiting.push(...next.target.split('/').reverse());
    }
  }
  return way;
}

/** Returns null if the path is not a file. */
export async function readTextAt(root: DirectoryNode, file: string): Promise<string | null> {
  const node = nodeAt(root, file);
  return node?.kind === 'file' ? text(contentBytes(node.content)) : null;
}

/** Returns at most `length` bytes from the position `at`. A sparse file gives none. */
export async function readPart({ content }: FileNode, at: number, length: number): Promise<Buffer> {
  if ('bytes' in content) return Buffer.from(content.bytes.subarray(at, at + length));
  const bytes = Buffer.alloc(content.segments ? 0 : Math.max(0, Math.min(length, content.sizeBytes - at)));
  if (bytes.length === 0) return bytes;
  await using file = await open(content.file);
  return bytes.subarray(0, (await file.read(bytes, 0, bytes.length, content.offset + at)).bytesRead);
}
