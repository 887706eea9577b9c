/** The runtime's static executable, which all tests of a run share. */
import type { Architecture } from '../../../base/architecture.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { oncePerRun } from '../../../base/cache/testing/once-per-run.ts';
import { checkout, version } from '../../../base/checkout.ts';
import { buildExecutable, type Executable } from '../binary.ts';

export function sharedExecutable(architecture: Architecture): Promise<Executable> {
  return oncePerRun(`executable ${architecture.name}`, () =>
    buildExecutable({ checkout, version, architecture, cache: openCache() }),
  );
}
