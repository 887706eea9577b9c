/** Fetches Debian packages without a lock file, for local nodes and for the images of a fleet. */
import type { Architecture } from '../../base/architecture.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { type Apt, openApt, updateLists } from './apt.ts';
import { fetchPackages } from './fetch.ts';
import type { Package } from './package.ts';
import { resolvePackages } from './resolve.ts';

/** The result includes their dependencies. */
export async function providePackages(
  cache: Cache,
  architecture: Architecture,
  names: readonly string[],
  components?: readonly string[],
): Promise<Package[]> {
  const apt = await openLists(cache, architecture, components);
  const packages = await resolvePackages(apt, cache, names);
  await fetchPackages(cache, packages, { offline: false, apt: async () => apt });
  return [...packages];
}

export async function openLists(
  cache: Cache,
  architecture: Architecture,
  components?: readonly string[],
): Promise<Apt> {
  const apt = await openApt(cache, architecture.debian, components);
  // Without a network, use the lists of an earlier start.
  await updateLists(apt, false).catch((error) => updateLists(apt, true).catch(() => Promise.reject(error)));
  return apt;
}
