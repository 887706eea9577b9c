/**
 * Resolves names to packages: apt resolves the dependencies, and the package lists provide versions and
 * digests.
 */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { BuildError } from '../../base/build-error.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { type Apt, holdLists, readListState } from './apt.ts';
import { type AptProgram, runApt } from './apt-program.ts';
import { fetchPackages } from './fetch.ts';
import type { Package } from './package.ts';
import { parseStanzas } from './stanzas.ts';
import { unpackPackages } from './unpack.ts';

/**
 * Returns the packages and everything that they depend on, sorted by name. The result is cached until the
 * package lists change.
 */
export async function resolvePackages(
  apt: Apt,
  cache: Cache,
  names: readonly string[],
): Promise<readonly Package[]> {
  await using _turn = await holdLists(apt);
  const { digest, program } = await readListState(apt);
  const key = cacheKey({ digest, names });
  const directory = await cached(cache, 'resolved', key, async (output) => {
    await fetchPackages(cache, program, { offline: false, apt: async () => apt });
    const tree = await unpackPackages(cache, program);
    await writeFile(
      path.join(output, 'packages.json'),
      JSON.stringify(await askApt({ ...apt, tree }, names)),
    );
  });
  return JSON.parse(await readFile(path.join(directory, 'packages.json'), 'utf8')) as Package[];
}

async function askApt(apt: AptProgram, names: readonly string[]): Promise<readonly Package[]> {
  // `--simulate` gives the same packages, but takes twice as long.
  const words = ['install', '--print-uris', '--yes', ...names];
  const downloads = await runApt(apt, 'apt-get', words).catch((cause) => {
    // Keep apt's error message, without the command line that `run` adds.
    const lines = messageOf(cause)
      .split('\n')
      .filter((line) => /^\s*(E:|\S+ : | {2})/.test(line));
    const message = `apt cannot find a set of packages for this image.\n${lines.join('\n')}`;
    throw new BuildError('packages', message, { cause });
  });
  const chosen = parseDownloads(downloads);
  const stdout = await runApt(apt, 'apt-cache', ['show', ...chosen]);
  return parseStanzas(stdout).sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

/** Returns `NAME=VERSION` for each package that apt would download. */
export function parseDownloads(text: string): string[] {
  const files = text.matchAll(/^'\S+' ([^_\s]+)_([^_\s]+)_\S+ \d/gm);
  return [...files].map(([, name, version]) => decodeURIComponent(`${name}=${version}`));
}
