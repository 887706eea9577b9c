/** Reads a directory of the builder's disk as a file tree. All nodes belong to root. */
import { lstatSync, readlinkSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { type DirectoryNode, type FileNode, newDirectory, ownedByRoot, type TreeNode } from './file-tree.ts';

export async function readDirectory(directory: string): Promise<DirectoryNode> {
  return readInto(directory, new Map());
}

/** @param linked files with several hard links, by inode number. */
async function readInto(directory: string, linked: Map<number, FileNode>): Promise<DirectoryNode> {
  const tree = newDirectory(ownedByRoot(lstatSync(directory).mode & 0o7777));
  for (const name of await readdir(directory))
    tree.entries.set(name, await readNode(path.join(directory, name), linked));
  return tree;
}

async function readNode(file: string, linked: Map<number, FileNode>): Promise<TreeNode> {
  const status = lstatSync(file);
  const ownership = ownedByRoot(status.mode & 0o7777);
  if (status.isDirectory()) return readInto(file, linked);
  if (status.isSymbolicLink()) return { kind: 'link', ownership, target: readlinkSync(file) };
  const known = linked.get(status.ino);
  if (known !== undefined) return known;
  const node: FileNode = { kind: 'file', ownership, content: { file, offset: 0, sizeBytes: status.size } };
  if (status.nlink > 1) linked.set(status.ino, node);
  return node;
}
