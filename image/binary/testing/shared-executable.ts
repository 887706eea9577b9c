/** The runtime's static executable, which all tests of a run share. */
import type { Architecture } from '../../architecture.ts';
import { openCache } from '../../cache/cache.ts';
import { oncePerRun } from '../../cache/testing/once-per-run.ts';
import { checkout, version } from '../../checkout.ts';
import { buildExecutable, type Executable } from '../binary.ts';

export function sharedExecutable(architecture: Architecture): Promise<Executable> {
  return oncePerRun(`executable ${architecture.name}`, () =>
    buildExecutable({ checkout, version, architecture, cache: openCache() }),
  );
}
