/** Answers questions about a pulled image or an archive, such as its volumes and its users. */
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import * as z from 'zod';
import { cacheKey } from '../../base/cache/cache.ts';
import { replaceFile } from '../../base/cache/replace-file.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import type { DirectoryNode } from '../../base/file-tree/file-tree.ts';
import type { BuildContext } from '../context.ts';
import { mergeLayers } from './archive-image.ts';
import { chooseImage } from './choose-image.ts';
import { type OciLayout, readDocument } from './oci-layout.ts';
import { openPulledImage } from './pulled-image.ts';
import { nodeAt, readTextAt } from './read-tree.ts';
import type { RunSettings } from './write-image.ts';

export interface ImageToInspect extends Pick<BuildContext, 'architecture' | 'cache'> {
  readonly name: string;
  /** The digest of the index or of the manifest. */
  readonly digest: string;
}

export interface InspectedImage {
  readonly settings: RunSettings;
  /** Returns the file at an absolute path, or null if there is none. Follows links within the image. */
  readText(file: string): Promise<string | null>;
  /** Returns the C library for which the image's programs are linked. */
  readLibc(): Promise<Libc>;
}

export type Libc = 'glibc' | 'musl';

type Question = (root: DirectoryNode) => Promise<string | null>;

const configSchema = z.object({ config: z.record(z.string(), z.unknown()).nullish() });

/** Merging takes seconds, so each merge also answers these usual questions. */
const usualQuestions: Readonly<Record<string, Question>> = {
  'text /etc/passwd': (root) => readTextAt(root, '/etc/passwd'),
  'text /etc/group': (root) => readTextAt(root, '/etc/group'),
  libc: async (root) => libcOf(root),
};

/** Reads only the configuration. The layers are merged when the cache lacks the answer to a question. */
export async function inspectImage(image: ImageToInspect): Promise<InspectedImage> {
  const { name, digest, architecture, cache } = image;
  const { layout } = await openPulledImage(name, digest, { cache, architecture });
  return inspectLayout(layout, image);
}

/**
 * The layout must stay open until the last question is answered.
 * @param fetchLayers is called before the layers are read
 */
export async function inspectLayout(
  layout: OciLayout,
  { architecture, cache }: Pick<ImageToInspect, 'architecture' | 'cache'>,
  fetchLayers?: () => Promise<void>,
): Promise<InspectedImage> {
  const manifest = await chooseImage(layout, architecture);
  const { config } = await readDocument(layout, manifest.config, configSchema);
  const fileOf = (key: string) =>
    path.join(cache.directory, 'pulled', `fact-${cacheKey([manifest.config.digest, key])}`);
  const ask = async (key: string, question: Question): Promise<string | null> => {
    const known = await readFile(fileOf(key), 'utf8').catch(() => null);
    if (known !== null) return JSON.parse(known);
    await fetchLayers?.();
    await using work = await temporaryDirectory(cache, 'inspecting');
    const { root } = await mergeLayers(layout, { architecture, workDirectory: work.directory });
    await mkdir(path.dirname(fileOf(key)), { recursive: true });
    for (const [other, answer] of Object.entries({ ...usualQuestions, [key]: question }))
      await replaceFile(fileOf(other), JSON.stringify(await answer(root)));
    return await question(root);
  };
  return {
    settings: config ?? {},
    readText: (file) => ask(`text ${file}`, (root) => readTextAt(root, file)),
    readLibc: async () => (await ask('libc', async (root) => libcOf(root))) as Libc,
  };
}

/**
 * Alpine can have glibc's loader for compatibility, and Debian can have musl's. Only Debian has ld.so.conf.
 */
function libcOf(root: DirectoryNode): Libc {
  const libraries = nodeAt(root, '/lib');
  const names = libraries?.kind === 'directory' ? [...libraries.entries.keys()] : [];
  const hasMusl = names.some((name) => name.startsWith('ld-musl-'));
  return hasMusl && nodeAt(root, '/etc/ld.so.conf') === undefined ? 'musl' : 'glibc';
}
