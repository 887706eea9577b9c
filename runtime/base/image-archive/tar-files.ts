/** Finds the files in a tar archive by their names, as if the archive were unpacked. */
import { posix } from 'node:path';
import { decodeEntries, type StoredEntry, TarError } from '../formats/tar/decode.ts';
import type { Content } from './content.ts';

/** Returns null if there is no such file. */
export type ArchiveFiles = (name: string) => Content | null;

type Entries = ReadonlyMap<string, StoredEntry>;

/** Further links in one path are not followed, because links can form a circle. Linux has the same limit. */
const maxLinks = 40;

/** @throws TarError */
export function filesIn(archive: Content): ArchiveFiles {
  const entries = new Map<string, StoredEntry>();
  for (const entry of decodeEntries(archive.read)) {
    const end = (entry.segments ?? [entry]).reduce((sum, { sizeBytes }) => sum + sizeBytes, entry.offset);
    if (end > archive.size) throw new TarError('it is cut off');
    const { dir, base } = posix.parse(entry.name);
    const original = entry.kind === 'hardLink' ? entries.get(realPath(entries, entry.target)) : undefined;
    entries.set(posix.join(realPath(entries, dir), base), original ?? entry);
  }
  return (name) => {
    const entry = entries.get(realPath(entries, name));
    return entry?.kind === 'file' || entry?.kind === 'sparseFile' ? contentOf(archive, entry) : null;
  };
}

/** Follows links, but never out of the archive. Docker saves a repeated layer as a link to the first one. */
function realPath(entries: Entries, name: string): string {
  const steps = name.split('/');
  let [reached, links] = ['/', 0];
  for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
    reached = posix.resolve(reached, step);
    const entry = entries.get(reached);
    if (!entry?.target || links === maxLinks) continue;
    links += 1;
    reached = entry.kind === 'hardLink' || posix.isAbsolute(entry.target) ? '/' : posix.dirname(reached);
    steps.unshift(...entry.target.split('/'));
  }
  return reached;
}

function contentOf(archive: Content, { offset: start, sizeBytes: size, segments }: StoredEntry): Content {
  const read = (offset: number, wanted: number): Buffer => {
    const length = Math.max(0, Math.min(wanted, size - offset));
    if (segments === undefined) return archive.read(start + offset, length);
    const bytes = Buffer.alloc(length);
    let stored = start;
    for (const { at, sizeBytes } of segments) {
      const [from, to] = [Math.max(at, offset), Math.min(at + sizeBytes, offset + length)];
      if (from < to) archive.read(stored + from - at, to - from).copy(bytes, from - offset);
      stored += sizeBytes;
    }
    return bytes;
  };
  const { place } = archive;
  return { size, read, place: place && !segments ? { ...place, offset: place.offset + start } : undefined };
}
