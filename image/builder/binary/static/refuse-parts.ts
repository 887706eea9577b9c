/** The error for parts of the executable that cannot be merged. */
import { BuildError } from '../../../base/build-error.ts';

/**
 * @param what the mismatch
 * @param where the file in this directory that must be adapted
 */
export function refuseParts(what: string, where: string): never {
  throw new BuildError(
    'unexpected-node',
    `Node and the linked part of the executable do not fit together: ${what}. See image/builder/binary/static/${where}.`,
  );
}
