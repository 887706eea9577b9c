/** Fetches package lists into the cache. A signed Release file has the digest of each list. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { type Cache, cached } from '../../base/cache/cache.ts';
import { decompress } from './archives/decompress.ts';
import { withoutLogin } from './mirrors/address.ts';
import { MirrorError } from './mirrors/download.ts';
import type { Mirror, Mirrors } from './mirrors/mirrors.ts';
import type { Release } from './mirrors/release.ts';

export interface PackageList {
  readonly sha256: string;
  readonly read: () => Promise<Buffer>;
}

export const noSecurityWarning =
  "the packages lack Debian's security updates: name a mirror with --security-mirror URL, and build without --lock";

/**
 * Returns each mirror with the release of one suite. The first is the main suite.
 * @param more suites of the main archive, besides the release itself.
 */
export async function readSuites(mirrors: Mirrors, more: readonly string[]) {
  const main = await mirrors.find('debian');
  const suites = [main];
  for (const suite of more)
    suites.push({ ...main, release: await mirrors.readRelease(main.url, suite).catch(refuse(main, suite)) });
  const security = await mirrors.findSecurity();
  if (security !== null) suites.push(security);
  const warnings: string[] = [];
  for (const { url, release } of suites) {
    if (release.validUntil === null || release.validUntil.getTime() > Date.now()) continue;
    const fault = `list ${release.suite} of ${withoutLogin(url)} expired on ${release.validUntil.toISOString().slice(0, 10)}, so updates may be missing`;
    if (!(await mirrors.allowsExpired()))
      throw new BuildError(
        'packages',
        `The ${fault}. Check this computer's clock, or choose another mirror. To use a frozen mirror, set TRIVET_ALLOW_EXPIRED_LISTS=1.`,
      );
    warnings.push(`the ${fault}`);
  }
  return { suites, warnings };
}

/** @param folder such as `main/binary-amd64`. */
export async function fetchList(
  cache: Cache,
  mirrors: Mirrors,
  suite: Mirror,
  folder: string,
): Promise<PackageList> {
  const { release } = suite;
  const fail = refuse(suite, `${release.suite}/${folder}`);
  const name = listName(release, folder) ?? fail(new MirrorError('missing', 'the suite has no such list'));
  const expected = release.files.get(`${folder}/${name}`)!;
  const get = (file: string) =>
    mirrors.download(`${suite.url}/dists/${release.suite}/${folder}/${file}`, expected);
  const directory = await cached(cache, 'package-lists', expected.sha256, async (output) => {
    // The name with the digest stays valid while the mirror is being updated, but some mirrors lack it.
    const bytes = await get(`by-hash/SHA256/${expected.sha256}`)
      .catch(() => get(name))
      .catch(fail);
    await writeFile(path.join(output, name), bytes, { flush: true });
  });
  return {
    sha256: expected.sha256,
    read: async () => decompress(name, await readFile(path.join(directory, name))),
  };
}

function listName({ files }: Release, folder: string): string | undefined {
  return ['Packages.xz', 'Packages.gz'].find((name) => files.has(`${folder}/${name}`));
}

function refuse({ url }: Mirror, list: string): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof MirrorError)) throw cause;
    throw new BuildError(
      'packages',
      `The package list ${list} cannot be fetched from ${withoutLogin(url)}: ${cause.message}. Try again later, or choose another mirror.`,
      { cause },
    );
  };
}
