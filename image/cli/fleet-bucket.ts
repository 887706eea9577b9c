/** `trivet fleet check` and `trivet fleet policies`. */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../runtime/base/message-of.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { Bucket } from '../../runtime/components/bucket/bucket.ts';
import { BuildError } from '../base/build-error.ts';
import { iamPolicyOf } from '../fleet/sites/bucket-rights.ts';
import { checkCredentials, describeVerdicts, hasPassed } from '../fleet/sites/buckets/check-credentials.ts';
import { readFleet } from '../fleet/sites/fleet-directory.ts';
import { printableJson, printableLines } from '../fleet/status/printable.ts';
import { fleetDirectoryOf, warn } from './fleet-operation.ts';

export async function checkCommand(input: Input, batch: string): Promise<void> {
  const fleet = await readFleet(fleetDirectoryOf(input));

  const verdicts = await checkCredentials(fleet, batch, warn).catch((error: unknown) => {
    if (error instanceof BuildError) throw error;
    throw new BuildError(
      'publish',
      `No site was tried: your own credential must read, write and delete. ${messageOf(error)}`,
    );
  });
  process.stdout.write(
    input.flag('json') ? printableJson(verdicts) : printableLines(describeVerdicts(fleet, verdicts)),
  );
  if (!verdicts.every(hasPassed)) process.exitCode = 1;
}

export async function policiesCommand(input: Input): Promise<void> {
  const fleet = await readFleet(fleetDirectoryOf(input));
  const [bucket, out] = [new Bucket(fleet.bucket, null), input.text('out') ?? 'policies'];
  if (!bucket.isS3)
    throw new BuildError(
      'usage',
      'Only S3 has policies. docs/fleet.md#the-bucket lists the rights for a web server.',
    );
  try {
    for (const { name } of fleet.sites) {
      mkdirSync(path.join(out, name), { recursive: true });
      writeFileSync(path.join(out, name, 'policy.json'), printableJson(iamPolicyOf(bucket, name)));
    }
  } catch (error) {
    throw new BuildError(
      'directory',
      `${out} cannot be written: ${messageOf(error)}. Name another with --out.`,
    );
  }
  process.stdout.write(
    `${path.join(out, 'SITE/policy.json')} has each site’s rights. Attach it to the site’s credential.\n`,
  );
}
