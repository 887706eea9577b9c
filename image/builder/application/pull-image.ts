/** Decides which digest an image's name stands for, and downloads that image into the cache. */

import { parseReference } from '../../../runtime/kubernetes/node/registries/reference.ts';
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { findPlatformFault, openPulledImage } from '../containers/pulled-image.ts';
import { Repository } from '../registry/repository.ts';
import { type ApplicationContext, notLocked } from './context.ts';

export interface Pull {
  readonly pull: string;
  readonly digest?: string | undefined;
}

/**
 * Returns the digests of `PulledImage`. The first one belongs into the lock file.
 * @param ofRecipe the recipe's architectures. `trivet up` pulls for another one, and warns if the image would
 * not exist for the devices.
 */
export async function pullImage(
  image: Pull,
  architecture: Architecture,
  context: ApplicationContext,
  ofRecipe: readonly Architecture[] = [],
): Promise<readonly string[]> {
  context.onStep?.(`Pulling the image ${image.pull}.`);
  const repository = new Repository(parseReference(image.pull), context);
  const digest = await chooseDigest(image, repository, context);
  const target = { cache: context.cache, architecture, repository };
  const { digests } = await openPulledImage(image.pull, digest, target);
  for (const other of context.offline || context.lock !== null ? [] : ofRecipe) {
    if (other.name === architecture.name) continue;
    const fault = await findPlatformFault(digest, { ...target, architecture: other });
    if (fault !== null) context.warn(fault);
  }
  return digests;
}

async function chooseDigest(
  image: Pull,
  repository: Repository,
  { lock, warn }: ApplicationContext,
): Promise<string> {
  const { tag, digest } = parseReference(image.pull);
  const required = image.digest ?? digest;
  if (lock === null) return required ?? repository.resolveTag(tag!);
  const locked = lock.pulled?.find(
    (one) => one.name === image.pull && (required === null || one.digest === required),
  );
  if (locked === undefined) throw notLocked();
  if (required !== null) return required;
  // The build does not depend on the tag, so it goes on if the registry is gone.
  const current = await repository
    .resolveTag(tag!)
    .catch((error) => (error instanceof BuildError ? locked.digest : Promise.reject(error)));
  if (current !== locked.digest)
    warn(
      `the tag has moved to ${current}. This build uses the locked ${locked.digest}: to take the new image, build without --lock`,
    );
  return locked.digest;
}
