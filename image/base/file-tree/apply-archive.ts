/**
 * Applies a tar archive to a file tree: a Debian package, or a layer of a container image with its whiteouts
 * (OCI image specification, "Image Layer Filesystem Changeset"). Devices are left out: a container gets its
 * own /dev, and in the root file system they would give every user of the machine access to hardware.
 */
import path from 'node:path';
import { openScoped } from '../../../runtime/base/files/scoped-file.ts';
import { decodeEntries, type StoredEntry, TarError } from '../../../runtime/base/formats/tar/decode.ts';
import { contentOfOpenFile } from '../../../runtime/base/image-archive/content.ts';
import {
  type DirectoryNode,
  directoryAt,
  FileTreeError,
  lookUp,
  namesOf,
  newDirectory,
  place,
  type TreeNode,
} from './file-tree.ts';

export interface ApplyOptions {
  /**
   * True keeps a symbolic link to a directory, even if the archive has a directory with the same path.
   * dpkg does this, so that /lib stays a link to /usr/lib. Container tools replace the link.
   */
  readonly keepsDirectoryLinks: boolean;
}

interface FilePart {
  readonly file: string;
  readonly offset: number;
  readonly sizeBytes: number;
}

const whiteoutPrefix = '.wh.';
const opaqueMark = '.wh..wh..opq';

/**
 * The tree only refers to the archive's content, so the archive file must exist until the tree has been
 * written.
 * @param archive the path of an archive that is not compressed, or its place inside another file.
 * @throws TarError, FileTreeError
 */
export function applyArchive(root: DirectoryNode, archive: string | FilePart, options: ApplyOptions): void {
  const part = typeof archive === 'string' ? { file: archive, offset: 0, sizeBytes: Infinity } : archive;
  const entries = readEntries(part);
  // Apply whiteouts first: they affect only lower layers, regardless of their position in the archive.
  for (const { name } of entries) applyWhiteout(root, name);
  const devices = new Set(
    entries.filter(({ kind }) => kind === 'device').map(({ name }) => namesOf(name).join('/')),
  );
  for (const entry of entries) {
    if (path.posix.basename(entry.name).startsWith(whiteoutPrefix)) continue;
    const isDevice = entry.kind === 'hardLink' && devices.has(namesOf(entry.target).join('/'));
    applyEntry(root, isDevice ? { ...entry, kind: 'device' } : entry, part, options);
  }
}

function readEntries({ file, offset: start, sizeBytes }: FilePart): StoredEntry[] {
  using opened = openScoped(file, 'r');
  const whole = contentOfOpenFile(opened.descriptor);
  const size = Math.min(sizeBytes, whole.size - start);
  const entries = [
    ...decodeEntries((offset, length) => whole.read(start + offset, Math.min(length, size - offset))),
  ];
  const last = entries.at(-1);
  if (last !== undefined && endOf(last) > size)
    throw new TarError(`the archive ends within ${JSON.stringify(last.name)}`);
  return entries;
}

function endOf(entry: StoredEntry): number {
  return (entry.segments ?? [entry]).reduce((end, { sizeBytes }) => end + sizeBytes, entry.offset);
}

/**
 * Never follows a link: the layer has a directory in the link's place, and the link's target stays as it is.
 */
function applyWhiteout(root: DirectoryNode, entryName: string): void {
  const names = namesOf(entryName);
  const name = names.at(-1) ?? '';
  if (!name.startsWith(whiteoutPrefix)) return;
  let { entries } = root;
  for (const step of names.slice(0, -1)) {
    const next: TreeNode = entries.get(step) ?? newDirectory();
    if (next.kind !== 'directory') return;
    entries.set(step, next);
    entries = next.entries;
  }
  if (name === opaqueMark) entries.clear();
  else entries.delete(name.slice(whiteoutPrefix.length));
}

function applyEntry(
  root: DirectoryNode,
  entry: StoredEntry,
  archive: FilePart,
  { keepsDirectoryLinks }: ApplyOptions,
): void {
  const { name, kind, mode, userId, groupId, modifiedAt, sizeBytes, offset, segments, target } = entry;
  // Like containerd, ignore `trusted.*`, because the overlay file system takes these attributes as commands.
  const attributes = new Map([...entry.attributes].filter(([key]) => !key.startsWith('trusted.')));
  const ownership = { mode, userId, groupId, attributes };
  switch (kind) {
    case 'directory': {
      const present = lookUp(root, name);
      if (present?.kind === 'directory') Object.assign(present, { ownership, modifiedAt });
      else if (present?.kind !== 'link' || !keepsDirectoryLinks)
        place(root, name, { ...newDirectory(ownership), modifiedAt });
      return;
    }
    case 'file':
    case 'sparseFile': {
      const content = {
        file: archive.file,
        offset: archive.offset + offset,
        sizeBytes,
        ...(segments && { segments }),
      };
      place(root, name, { kind: 'file', ownership, modifiedAt, content });
      return;
    }
    case 'pipe':
      place(root, name, { kind, ownership, modifiedAt });
      return;
    case 'link':
      place(root, name, { kind, ownership, modifiedAt, target });
      return;
    case 'hardLink': {
      const other = lookUp(root, target);
      if (other === undefined || other.kind === 'directory')
        throw new FileTreeError(`${name} is a hard link to ${target}, which is not a file`);
      place(root, name, other);
      return;
    }
    case 'device':
      directoryAt(root, namesOf(name).slice(0, -1)).entries.delete(path.posix.basename(name));
  }
}
