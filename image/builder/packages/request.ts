/** Resolves and fetches a few packages of the area `main`, such as the tools or the compiler. */
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { openApt, updateLists } from './apt.ts';
import { fetchPackages } from './fetch.ts';
import type { Package } from './package.ts';
import { resolvePackages } from './resolve.ts';

/** Packages with their dependencies, or with those that `keeps` accepts. */
export interface PackageRequest {
  readonly architecture: string;
  readonly names: readonly string[];
  readonly keeps?: (name: string) => boolean;
}

/** Uses the cached lists at any age if the cache has their packages. Otherwise fetches current ones. */
export function provideAnyVersion(cache: Cache, request: PackageRequest): Promise<readonly Package[]> {
  const provide = async (offline: boolean): Promise<readonly Package[]> => {
    const packages = await resolveRequest(cache, request, offline);
    await fetchPackages(cache, packages, { offline });
    return packages;
  };
  return provide(true).catch((error) =>
    error instanceof BuildError && error.code === 'offline' ? provide(false) : Promise.reject(error),
  );
}

export async function resolveRequest(
  cache: Cache,
  { architecture, names, keeps = () => true }: PackageRequest,
  offline: boolean,
): Promise<Package[]> {
  const apt = await openApt(cache, architecture);
  await updateLists(apt, offline);
  return (await resolvePackages(apt, cache, names)).filter(({ name }) => keeps(name));
}
