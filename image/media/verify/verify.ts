/** Runs all checks of a finished image that are possible without starting it. */
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import type { Progress } from '../../base/progress.ts';
import { importInputs } from '../../builder/packages/export.ts';
import { toolsFor } from '../../builder/tools/provide-tools.ts';
import { lockBeside, openImageFile } from '../inspect/image-file.ts';
import { checkContent } from './content-checks.ts';
import { checkDigests, checkSumsSignature } from './digest-checks.ts';
import type { KeySource } from './expected-keys.ts';
import { checkRebuild } from './rebuild.ts';
import type { CheckResult } from './result.ts';
import { checkTable } from './table-check.ts';

export interface VerifyOptions {
  readonly file: string;
  readonly cache: Cache;
  readonly keys: KeySource;
  /** Also build the image again and compare. */
  readonly rebuild: boolean;
  /** A folder with the downloads of the image's build. */
  readonly inputsDirectory?: string | undefined;
  readonly progress: Progress;
  /** Called after each check. */
  readonly onResult: (result: CheckResult) => void;
}

/**
 * @throws BuildError if any of these is missing: the image, a tool that reads it, or a key that the user
 * specified.
 */
export async function verifyImage(options: VerifyOptions): Promise<readonly CheckResult[]> {
  const { cache, keys, progress } = options;
  const results: CheckResult[] = [];
  const add = (...found: readonly CheckResult[]): void => {
    for (const result of found) options.onResult(result);
    results.push(...found);
  };
  if (/\.(run|deb|rpm)$/.test(options.file)) {
    if (options.rebuild)
      throw new BuildError(
        'usage',
        '--rebuild is for disk images. For a package, build the recipe beside it with --lock, and compare the files.',
      );
    const file = { file: options.file, directory: path.dirname(options.file) };
    add(await checkSumsSignature(file, keys), await checkDigests(file));
    return results;
  }
  await using work = await temporaryDirectory(cache, 'verifying');
  const image = await openImageFile(options.file, work.directory);
  add(await checkSumsSignature(image, keys), await checkDigests(image));
  const { table, result } = await checkTable(image);
  add(result);
  if (table === null) return results;
  const lock = await lockBeside(image);
  // The folder contains programs, so use it only if the lock file has passed the checks above.
  if (lock !== null && options.inputsDirectory !== undefined && results.every((one) => one.ok))
    await importInputs(lock, cache, options.inputsDirectory);
  const tools = await toolsFor(cache, lock);
  const context = { image, table, tools, keys, workDirectory: work.directory };
  const content = await checkContent(context);
  add(...content.results);
  if (!options.rebuild) return results;
  const isSound = results.every((one) => one.ok);
  const workDirectory = path.join(work.directory, 'rebuild');
  add(await checkRebuild({ ...context, ...content, progress, isSound, workDirectory }));
  return results;
}
