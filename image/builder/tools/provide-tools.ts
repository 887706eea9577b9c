/** Provides the tools for commands that read or copy a finished image. Any version of them can do that. */
import { existsSync } from 'node:fs';
import type { Cache } from '../../base/cache/cache.ts';
import { packageFile } from '../packages/fetch.ts';
import type { Lock } from '../packages/lock.ts';
import { provideAnyVersion } from '../packages/request.ts';
import { unpackPackages } from '../packages/unpack.ts';
import { hostArchitecture, type Tools, toolPackages } from './tools.ts';

/**
 * Takes the lock file's tools if the cache has them, and otherwise those of Debian's signed lists. So an old
 * lock file does not stop the command, and a foreign one cannot make it download a program.
 * @param more packages besides the builder's usual tools.
 */
export async function toolsFor(
  cache: Cache,
  lock: Lock | null,
  more: readonly string[] = [],
): Promise<Tools> {
  const names = [...toolPackages, ...more];
  const locked = lock?.hosts[hostArchitecture.name]?.tools ?? [];
  const isUsable =
    names.every((name) => locked.some((item) => item.name === name)) &&
    locked.every((item) => existsSync(packageFile(cache, item)));
  const packages = isUsable
    ? locked
    : await provideAnyVersion(cache, { architecture: hostArchitecture.debian, names });
  return { tree: await unpackPackages(cache, packages), sourceDateEpoch: 0 };
}
