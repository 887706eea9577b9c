/**
 * Measures the sizes of all images, and how long it takes to build one image: with an empty cache, again
 * without any change, and after a change in the agent only.
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { openCache } from '../../image/base/cache/cache.ts';
import { buildImages } from '../recipe-images.ts';
import { buildRecipe, readBuildReport } from '../trivet-command.ts';
import type { BuildTimes, ImageSizes } from './results.ts';

/**
 * The directories of the cache with downloaded files. A build with an "empty" cache starts with these, so
 * that downloads are not measured.
 */
const fetchedStages = ['apt', 'packages'];
/** The files of the checkout that a build reads. */
const sources = ['image', 'runtime', 'qemu-tests', 'recipes', 'package.json', 'package-lock.json', 'LICENSE'];
/**
 * A small change in the agent, such as a developer would make between two builds: the text of a message
 * changes.
 */
const change = {
  file: 'runtime/agent/core/core.ts',
  from: "'node agent started'",
  to: "'node agent has started'",
};

/** Builds the images of each recipe with the user's cache, and returns their sizes. */
export async function measureSizes(
  recipes: readonly string[],
  say: (line: string) => void,
): Promise<ImageSizes[]> {
  const sizes: ImageSizes[] = [];
  for (const recipe of recipes) {
    say(`${recipe}: building`);
    for (const { name, image } of await buildImages(recipe, { isMeasured: true })) {
      const { zst, update } = readBuildReport(path.dirname(image.file)).sizesBytes;
      sizes.push({ image: name, compressedBytes: zst, updateBytes: update });
    }
  }
  return sizes;
}

/** Measures builds of one recipe with a separate cache, which at first has only the downloaded files. */
export async function measureBuilds(recipe: string, say: (line: string) => void): Promise<BuildTimes> {
  const scratch = mkdtempSync(path.join(os.tmpdir(), 'trivet-bench-'));
  const cacheHomeBefore = process.env.XDG_CACHE_HOME;
  const outputDirectory = path.join(scratch, 'out');
  const build = async (how: string, checkout?: string): Promise<number> => {
    say(`${recipe}: building ${how}`);
    await buildRecipe(recipe, {
      outputDirectory,
      quiet: true,
      isMeasured: true,
      ...(checkout === undefined ? {} : { checkout }),
    });
    const { seconds } = readBuildReport(outputDirectory);
    say(`${seconds.toFixed(1)} s`);
    return seconds;
  };
  try {
    for (const stage of fetchedStages) {
      const target = path.join(scratch, 'cache/trivet', stage);
      await cp(path.join(openCache().directory, stage), target, { recursive: true });
    }
    process.env.XDG_CACHE_HOME = path.join(scratch, 'cache');
    const coldSeconds = await build('with an empty cache, except for fetched files');
    const warmSeconds = await build('again');
    const changed = await changedCheckout(path.join(scratch, 'checkout'));
    return {
      coldSeconds,
      warmSeconds,
      changedAgentSeconds: await build('after a change in the agent', changed),
    };
  } finally {
    if (cacheHomeBefore === undefined) delete process.env.XDG_CACHE_HOME;
    else process.env.XDG_CACHE_HOME = cacheHomeBefore;
    rmSync(scratch, { recursive: true, force: true });
  }
}

async function changedCheckout(directory: string): Promise<string> {
  const own = path.resolve(import.meta.dirname, '../..');
  for (const name of sources) await cp(path.join(own, name), path.join(directory, name), { recursive: true });
  symlinkSync(path.join(own, 'node_modules'), path.join(directory, 'node_modules'));
  const file = path.join(directory, change.file);
  const text = readFileSync(file, 'utf8');
  if (!text.includes(change.from))
    throw new Error(`${change.file} has changed: it does not contain ${change.from}`);
  writeFileSync(file, text.replace(change.from, change.to));
  return directory;
}
