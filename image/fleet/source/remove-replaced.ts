/** Removes versions from an index if their image key was replaced, because machines would refuse them. */
import path from 'node:path';
import {
  type ChannelIndex,
  indexPath,
  type VersionEntry,
} from '../../../runtime/machine/updates/source/channel-index.ts';
import { newestRoot } from '../../builder/signing/root-documents.ts';
import type { SourceKeys } from '../../builder/signing/source-keys.ts';
import { openUpdate } from './read-update.ts';

/** @param say prints a sentence for the user */
export async function removeReplaced(
  directory: string,
  index: ChannelIndex,
  { roots }: Pick<SourceKeys, 'roots'>,
  say: (text: string) => void,
): Promise<ChannelIndex> {
  const name = indexPath(index.channel);
  const imageKeys = newestRoot(roots).content.images.keys;
  const states: FileState[] = [];
  for (const { file } of index.versions)
    states.push(await classifyFile(path.join(directory, file.path), imageKeys));
  const are = (state: FileState): readonly VersionEntry[] =>
    index.versions.filter((_, i) => states[i] === state);
  const [refused, unreadable] = [are('refused'), are('unreadable')];
  if (unreadable.length > 0) {
    say(
      `${directory} lacks files that ${name} names, or they are damaged: those of ${list(unreadable)}. Machines need them on the web server. To get them back, publish these images again`,
    );
  }
  if (refused.length === 0) return index;
  say(
    `removed from ${name}, because the image key was replaced and machines refuse the old one: ${list(refused)}`,
  );
  return { ...index, versions: index.versions.filter((entry) => !refused.includes(entry)) };
}

type FileState = 'accepted' | 'refused' | 'unreadable';

async function classifyFile(file: string, imageKeys: readonly string[]): Promise<FileState> {
  try {
    const update = await openUpdate(file, imageKeys);
    await update?.close();
    return update === null ? 'refused' : 'accepted';
  } catch {
    // The directory may be a partial copy that lacks some files.
    return 'unreadable';
  }
}

function list(versions: readonly VersionEntry[]): string {
  return versions.map(({ name, version }) => `${name} ${version}`).join(', ');
}
