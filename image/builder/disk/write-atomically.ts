/**
 * Writes a file under a temporary name and renames it when it is complete, so that an incomplete file never
 * has the final name.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { BuildError } from '../../base/build-error.ts';
import { replaceWith } from '../../base/cache/replace-file.ts';
import { sweepBeside } from '../../base/cache/sweep.ts';

/**
 * Calls `fill` with a temporary file, and then renames this file to `output`. If `fill` fails, the temporary
 * file is deleted, and an existing `output` stays unchanged.
 */
export async function writeAtomically(
  output: string,
  fill: (file: FileHandle, path: string) => Promise<void>,
): Promise<void> {
  await sweepBeside(output);
  try {
    await replaceWith(output, async (unfinished) => {
      await using file = await open(unfinished, 'w');
      await fill(file, unfinished);
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    throw new BuildError(
      'does-not-fit',
      `There is no room for ${output}: its file system is full. Free some space, or choose another directory with --out.`,
      { cause: error },
    );
  }
}
