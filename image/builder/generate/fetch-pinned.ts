/** Fetches a package of `inputs.ts`, also after Debian has replaced it. */
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { type FetchOptions, fetchPackages, packageFile } from '../packages/fetch.ts';
import { MirrorError } from '../packages/mirrors/download.ts';
import type { Package } from '../packages/package.ts';
import { pinnedAt } from './inputs.ts';

interface PinnedOptions extends FetchOptions {
  /** Looks a package up in Debian's current, signed lists. */
  readonly findCurrent: (name: string) => Promise<Package | undefined>;
  readonly warn: (text: string) => void;
}

/**
 * Returns the package's file. A later Debian revision of the same upstream version can take its place,
 * because it defines the same API.
 */
export async function fetchPinned(cache: Cache, pinned: Package, options: PinnedOptions): Promise<string> {
  try {
    await fetchPackages(cache, [pinned], { ...options, dates: { debian: pinnedAt } });
    return packageFile(cache, pinned);
  } catch (error) {
    const { cause } = error as Error;
    if (!(cause instanceof MirrorError && cause.code === 'missing')) throw error;
  }
  const gone = `The mirror no longer has ${pinned.name} ${pinned.version}, from which Kubernetes’ schemas are made.`;
  const remedy = 'set TRIVET_SNAPSHOT to the address of a snapshot archive of Debian';
  const current = pinned.architecture === 'source' ? undefined : await options.findCurrent(pinned.name);
  if (
    current === undefined ||
    current.version === pinned.version ||
    upstreamOf(current) !== upstreamOf(pinned)
  )
    throw new BuildError(
      'packages',
      `${gone} Install a released package of Trivet, which has the schemas, or ${remedy}.`,
    );
  await fetchPackages(cache, [current], options);
  options.warn(
    `${gone} ${current.version} takes its place. To use the pinned file, ${remedy}, with an empty cache.`,
  );
  return packageFile(cache, current);
}

function upstreamOf({ version }: Package): string {
  return version.replace(/-[^-]*$/, '');
}
