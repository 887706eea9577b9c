/**
 * Applies a tar archive to a file tree: a Debian package, or a layer of a container image with its whiteouts
 * (OCI image specification, "Image Layer Filesystem Changeset"). Devices and pipes are left out, because a
 * container gets its own /dev.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import path from 'node:path';
import { decodeEntries, type StoredEntry } from '../formats/tar/decode.ts';
import {
  type DirectoryNode,
  directoryAt,
  FileTreeError,
  lookUp,
  namesOf,
  newDirectory,
  place,
} from './file-tree.ts';

export interface ApplyOptions {
  /**
   * True keeps a symbolic link to a directory, even if the archive has a directory with the same path.
   * dpkg does this, so that /lib stays a link to /usr/lib. Container tools replace the link.
   */
  readonly keepsDirectoryLinks: boolean;
}

const whiteoutPrefix = '.wh.';
const opaqueMark = '.wh..wh..opq';

/**
 * The tree only refers to the archive's content, so the archive file must exist until the tree has been
 * written.
 * @param archive the path of an archive that is not compressed.
 * @throws TarError, FileTreeError
 */
export function applyArchive(root: DirectoryNode, archive: string, options: ApplyOptions): void {
  const entries = readEntries(archive);
  // Apply whiteouts first: they affect only lower layers, regardless of their position in the archive.
  for (const { name } of entries) applyWhiteout(root, name);
  for (const entry of entries) {
    if (!path.posix.basename(entry.name).startsWith(whiteoutPrefix))
      applyEntry(root, entry, archive, options);
  }
}

function readEntries(archive: string): StoredEntry[] {
  const file = openSync(archive, 'r');
  try {
    return [
      ...decodeEntries((offset, length) => {
        const bytes = Buffer.alloc(length);
        return bytes.subarray(0, readSync(file, bytes, 0, length, offset));
      }),
    ];
  } finally {
    closeSync(file);
  }
}

function applyWhiteout(root: DirectoryNode, entryName: string): void {
  const names = namesOf(entryName);
  const name = names.at(-1) ?? '';
  if (!name.startsWith(whiteoutPrefix)) return;
  const { entries } = directoryAt(root, names.slice(0, -1));
  if (name === opaqueMark) entries.clear();
  else entries.delete(name.slice(whiteoutPrefix.length));
}

function applyEntry(
  root: DirectoryNode,
  entry: StoredEntry,
  archive: string,
  { keepsDirectoryLinks }: ApplyOptions,
): void {
  const { name, kind, mode, userId, groupId, attributes, sizeBytes, offset, target } = entry;
  const ownership = { mode, userId, groupId, attributes };
  switch (kind) {
    case 'directory': {
      const present = lookUp(root, name);
      if (present?.kind === 'directory') present.ownership = ownership;
      else if (present?.kind !== 'link' || !keepsDirectoryLinks) place(root, name, newDirectory(ownership));
      return;
    }
    case 'file':
      place(root, name, { kind, ownership, content: { file: archive, offset, sizeBytes } });
      return;
    case 'link':
      place(root, name, { kind, ownership, target });
      return;
    case 'hardLink': {
      const other = lookUp(root, target);
      if (other === undefined || other.kind === 'directory')
        throw new FileTreeError(`${name} is a hard link to ${target}, which is not a file`);
      place(root, name, other);
      return;
    }
    case 'special':
  }
}
