/** The steps of `resolve-application.ts` share this context. */
import { BuildError } from '../../base/build-error.ts';
import type { ApplicationLock } from '../packages/lock.ts';
import type { ManifestsContext } from '../recipe/read-manifests.ts';
import type { RegistryAccess } from '../registry/repository.ts';

export interface ApplicationContext extends RegistryAccess, ManifestsContext {
  /** Null in a build without `--lock`. */
  readonly lock: ApplicationLock | null;
  /** Called with a description of each slow step, before it begins, and with the lines of an engine. */
  readonly onStep?: ((text: string) => void) | undefined;
}

/** Runs a step, and begins its errors and warnings with `place`, such as `shop.yaml, line 7: images[0]`. */
export async function atPlace<T>(
  place: string,
  context: ApplicationContext,
  step: (context: ApplicationContext) => Promise<T>,
): Promise<T> {
  try {
    return await step({
      ...context,
      warn: (text) => context.warn(`${place}: ${text}`),
      fault: (text) => context.fault(`${place}: ${text}`),
    });
  } catch (error) {
    throw error instanceof BuildError ? new BuildError(error.code, `${place}: ${error.message}`) : error;
  }
}

export function notLocked(): BuildError {
  return new BuildError(
    'lock',
    'the lock file does not have it: build without --lock, which writes a new lock file.',
  );
}
