/** Provides Debian's real packages to a test. */
import { openCache } from '../../../base/cache/cache.ts';
import { openApt, updateLists } from '../apt.ts';
import { fetchPackages } from '../fetch.ts';
import { resolvePackages } from '../resolve.ts';
import { unpackPackages } from '../unpack.ts';

/** Returns the directory of the unpacked packages, and of those dependencies that `keeps` matches. */
export async function debianTree(
  architecture: string,
  names: readonly string[],
  keeps = /./,
): Promise<string> {
  const cache = openCache();
  const withBackports = names.some((name) => name.includes('/'));
  const apt = await openApt(cache, architecture, ['main', 'non-free-firmware'], withBackports);
  await updateLists(apt, false);
  const packages = (await resolvePackages(apt, cache, names)).filter(({ name }) => keeps.test(name));
  await fetchPackages(cache, packages, { offline: false });
  return unpackPackages(cache, packages);
}
