/**
 * Keeps a private directory from which apt resolves packages for an image. The builder fetches and verifies
 * the lists itself, so apt needs neither the network nor anything of the host.
 */
import { mkdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { type Cache, cacheKey } from '../../base/cache/cache.ts';
import { replaceFile } from '../../base/cache/replace-file.ts';
import { takeTurn } from '../../base/cache/turn.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { findAptPackages } from './apt-program.ts';
import { fetchPackages } from './fetch.ts';
import { fetchList, type PackageList, readSuites } from './lists.ts';
import { type Mirror, Mirrors } from './mirrors/mirrors.ts';
import { release } from './mirrors/release.ts';
import type { ListDates } from './mirrors/snapshot.ts';
import type { Package } from './package.ts';

export interface Apt {
  readonly cache: Cache;
  readonly directory: string;
  readonly architecture: string;
  readonly components: readonly string[];
  /** The suites of the main archive, besides the release itself. */
  readonly suites: readonly string[];
  readonly mirrors: Mirrors;
}

/** Describes the lists in the directory. Its file exists only while they are complete. */
export interface ListState {
  /** Changes whenever a list changes. */
  readonly digest: string;
  /** A digest of the settings with which the mirrors were chosen. */
  readonly settings: string;
  readonly fetchedAt: number;
  readonly dates: ListDates;
  readonly warnings: readonly string[];
  /** apt itself, with its libraries. */
  readonly program: readonly Package[];
}

/** apt uses this suite only for packages that are requested as `NAME/SUITE`, and for what they need. */
export const backports = `${release}-backports`;

/** Package lists younger than this are not fetched again, unless the settings for mirrors have changed. */
const freshMilliseconds = 60 * 60 * 1000;
const stateFile = 'state.json';

/** @param components archive areas. The build's tools and most images need only `main`, the free software. */
export async function openApt(
  cache: Cache,
  architecture: string,
  components: readonly string[] = ['main'],
  withBackports = false,
): Promise<Apt> {
  const more = withBackports ? [backports] : [];
  const name = [architecture, ...components, ...more].join('-');
  const directory = path.join(cache.directory, `apt-on-${hostArchitecture.name}`, name);
  await mkdir(directory, { recursive: true });
  const suites = [`${release}-updates`, ...more];
  return { cache, directory, architecture, components, suites, mirrors: new Mirrors() };
}

/** Fetches the package lists unless they are fresh. With `offline`, uses existing lists of any age. */
export async function updateLists(apt: Apt, offline: boolean): Promise<ListState> {
  await using _turn = await holdLists(apt);
  if (offline) return await readListState(apt);
  const { cache, mirrors } = apt;
  const { candidates, skipsSecurity, allowsExpired } = mirrors.settings;
  const settings = cacheKey({ release, candidates, skipsSecurity, allowsExpired });
  const known = await readListState(apt).catch(() => null);
  if (known?.settings === settings && Math.abs(Date.now() - known.fetchedAt) < freshMilliseconds)
    return known;

  const { suites, warnings } = await readSuites(mirrors, apt.suites);
  const lists = await fetchLists(apt, suites);
  const ofHost = await fetchList(cache, mirrors, suites[0]!, `main/binary-${hostArchitecture.debian}`);
  const program = await findAptPackages(cache, ofHost);
  await fetchPackages(cache, program, { offline, apt: async () => apt });
  const digest = cacheKey([...lists].map(([name, { sha256 }]) => [name, sha256]));
  if (digest !== known?.digest) await placeLists(apt, suites, lists);
  const state = { digest, settings, fetchedAt: Date.now(), dates: datesOf(suites), warnings, program };
  await replaceFile(path.join(apt.directory, stateFile), JSON.stringify(state));
  return state;
}

/** Keeps other builds from using the package lists, until the result is disposed. */
export function holdLists(apt: Apt): Promise<AsyncDisposable> {
  return takeTurn(path.join(apt.directory, '.turn'));
}

/** @throws BuildError `offline` if the lists were never fetched. */
export async function readListState(apt: Apt): Promise<ListState> {
  const text = await readFile(path.join(apt.directory, stateFile), 'utf8').catch((cause) => {
    const message = 'The cache holds no package lists: build once without --offline, or with --lock.';
    throw new BuildError('offline', message, { cause });
  });
  return JSON.parse(text) as ListState;
}

/** Returns the lists by their paths below `dists`. */
async function fetchLists(apt: Apt, suites: readonly Mirror[]): Promise<Map<string, PackageList>> {
  const lists = new Map<string, PackageList>();
  for (const suite of suites)
    for (const component of apt.components) {
      const folder = `${component}/binary-${apt.architecture}`;
      lists.set(
        `${suite.release.suite}/${folder}/Packages`,
        await fetchList(apt.cache, apt.mirrors, suite, folder),
      );
    }
  return lists;
}

/** Writes the files that `apt-get update` would have written for a mirror at file:/verified. */
async function placeLists(
  { directory, components }: Apt,
  suites: readonly Mirror[],
  lists: ReadonlyMap<string, PackageList>,
): Promise<void> {
  for (const name of [stateFile, 'lists', 'pkgcache.bin'])
    await rm(path.join(directory, name), { recursive: true, force: true });
  for (const name of ['lists/partial', 'archives/partial'])
    await mkdir(path.join(directory, name), { recursive: true });
  const fileOf = (name: string): string =>
    path.join(directory, 'lists', `/verified/dists/${name}`.replaceAll('/', '_'));
  for (const [name, list] of lists) await replaceFile(fileOf(name), await list.read());
  for (const { release } of suites) await replaceFile(fileOf(`${release.suite}/Release`), release.text);
  const sources = suites.map(
    ({ release }) => `deb [trusted=yes] file:/verified ${release.suite} ${components.join(' ')}\n`,
  );
  await replaceFile(path.join(directory, 'sources.list'), sources.join(''));
  await replaceFile(path.join(directory, 'status'), '');
}

/** Returns the newest date of each archive. */
function datesOf(suites: readonly Mirror[]): ListDates {
  const sorted = suites.toSorted((a, b) => a.release.date.getTime() - b.release.date.getTime());
  return Object.fromEntries(
    sorted.map(({ archive, release }) => [archive, release.date.toISOString()]).sort(),
  );
}
