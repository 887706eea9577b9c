/**
 * `trivet verify IMAGE`: checks that an image is unchanged, and who signed it. With `--rebuild`, also checks
 * that the recipe and the lock file beside the image give the same image again.
 */

import type { Input } from '../../runtime/cli/words/command.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { Progress } from '../base/progress.ts';
import type { CheckResult } from '../media/verify/result.ts';
import { verifyImage } from '../media/verify/verify.ts';
import { applyMirrorOptions } from './mirror-options.ts';

/** @throws BuildError `verification` if a check has failed. */
export async function verifyCommand(input: Input): Promise<void> {
  applyMirrorOptions(input);
  const [file = ''] = input.args;
  const json = input.flag('json');
  const results = await verifyImage({
    file,
    cache: openCache(),
    inputsDirectory: input.text('inputs'),
    rebuild: input.flag('rebuild'),
    keys: { keysDirectory: input.text('keys') ?? null, publicKeyFile: input.text('publicKey') ?? null },
    progress: new Progress((line) => process.stderr.write(`${line}\n`)),
    onResult: (result) => {
      if (!json) process.stdout.write(format(result));
    },
  });
  const failures = results.filter((result) => !result.ok).length;
  if (json) process.stdout.write(`${JSON.stringify({ ok: failures === 0, checks: results }, null, 2)}\n`);
  if (failures === 0) return;
  throw new BuildError('verification', `${file}: ${failures} of ${results.length} checks failed.`);
}

function format({ name, ok, detail, advice }: CheckResult): string {
  return `${ok ? 'ok    ' : 'FAILED'}  ${name}: ${detail}${ok ? '' : ` -> ${advice}`}\n`;
}
