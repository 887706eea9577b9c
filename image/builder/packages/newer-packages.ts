/** Compares the packages of an image with Debian's current, signed lists. Needs no apt. */
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { backports } from './apt.ts';
import { compareDebianVersions } from './debian-version.ts';
import { fetchList, readSuites } from './lists.ts';
import type { Mirrors } from './mirrors/mirrors.ts';
import { release } from './mirrors/release.ts';
import type { Package } from './package.ts';
import { parseStanzas } from './stanzas.ts';

export interface NewerPackage {
  readonly name: string;
  readonly installed: string;
  /** Null if Debian no longer has the package. */
  readonly available: string | null;
  /** Whether the security archive has a newer version than the installed one. */
  readonly security: boolean;
}

export type PackageReport = Awaited<ReturnType<typeof findNewerPackages>>;

/**
 * @throws BuildError `packages`, also without a security mirror: "nothing is newer" would then be a guess.
 */
export async function findNewerPackages(cache: Cache, mirrors: Mirrors, installed: readonly Package[]) {
  const { suites, warnings } = await readSuites(mirrors, [
    `${release}-updates`,
    ...(installed.some(isBackport) ? [backports] : []),
  ]);
  const security = suites.find(({ archive }) => archive === 'debian-security');
  if (security === undefined)
    throw new BuildError(
      'packages',
      "The check needs a mirror of Debian's security updates: name one with --security-mirror URL.",
    );
  const { architecture = 'amd64' } = installed.find((one) => one.architecture !== 'all') ?? {};
  const offers = new Map(installed.map(({ name }): [string, Package[]] => [lineOf(name), []]));
  for (const suite of suites)
    for (const area of new Set(installed.map(areaOf))) {
      const list = await fetchList(cache, mirrors, suite, `${area}/binary-${architecture}`);
      // A list can have several versions of one package.
      for (const stanza of (await list.read()).toString().split('\n\n'))
        offers.get(lineOf(/^Package: (.+)$/m.exec(stanza)?.[1] ?? ''))?.push(...parseStanzas(stanza));
    }
  const distinct = [...new Map(installed.map((one) => [`${one.name} ${one.version}`, one])).values()];
  const packages = distinct.flatMap((one) => compare(one, offers.get(lineOf(one.name))!) ?? []);
  packages.sort((a, b) => Number(b.security) - Number(a.security) || (a.name < b.name ? -1 : 1));
  return {
    checked: distinct.length,
    /** When Debian signed its list of security updates. */
    securityListDate: security.release.date.toISOString(),
    packages,
    warnings,
  };
}

/** Returns null if the package is current. */
function compare(own: Package, offers: readonly Package[]): NewerPackage | null {
  const usable = offers.filter((one) => isBackport(own) || !isBackport(one));
  const newer = usable.filter(({ version }) => compareDebianVersions(version, own.version) > 0);
  if (newer.length === 0 && usable.length > 0) return null;
  return {
    name: own.name,
    installed: own.version,
    available:
      newer
        .map(({ version }) => version)
        .sort(compareDebianVersions)
        .at(-1) ?? null,
    security: newer.some(({ archive }) => archive === 'debian-security'),
  };
}

/**
 * Leaves the version out of a kernel's name, because each update of the kernel is a package with a new name.
 */
function lineOf(name: string): string {
  return name.replace(/^(linux-[a-z-]+)\d+\.\d+[^-]*(-\d+)?/, '$1*');
}

function areaOf({ path }: Package): string {
  return /^pool\/(?:updates\/)?([^/]+)\//.exec(path)?.[1] ?? 'main';
}

function isBackport({ version }: Package): boolean {
  return version.includes('~bpo');
}
