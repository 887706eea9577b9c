/** `trivet fleet check`: tries the site keys in a folder against their bucket. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { count } from '../../../../runtime/components/dashboard/page/format.ts';
import { parseSiteKey, type SiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { BuildError } from '../../../base/build-error.ts';
import { readInput } from '../../../builder/recipe/read-input.ts';
import { firstOf } from '../../status/summary-lines.ts';
import { type Fleet, openBucket } from '../fleet-directory.ts';
import { inGroups } from '../in-groups.ts';
import { lockBucket } from '../publish/bucket-lock.ts';
import { describeWideRights } from './read-address.ts';
import { tryCredential, tryOwnCredential, type Verdict } from './try-credential.ts';

const keyFile = 'site-key.yaml';

/** Rejects with `BuildError`, or with `DownloadError` if the operator's own credential fails. */
export async function checkCredentials(
  fleet: Fleet,
  place: string,
  warn: (text: string) => void,
): Promise<readonly Verdict[]> {
  const keys: SiteKey[] = [];
  for (const file of findKeyFiles(place)) keys.push(await readKey(file));
  const own = openBucket(fleet);
  // `apply` must not find a placeholder, or lose its upload to one.
  await using _lock = await lockBucket(own, { holder: 'trivet fleet check', warn });
  await tryOwnCredential(own);
  const listed = new Set(fleet.sites.map(({ signingKey }) => signingKey));
  const failure =
    'The key or its bucket is not the one in fleet.json: get the current fleet.json, or a new batch.';
  return await inGroups(keys, async (key) =>
    listed.has(key.signingKey) && key.bucket.address === fleet.bucket.address
      ? await tryCredential(key, own)
      : { site: key.name, failure, lacking: [], excess: [] },
  );
}

export function hasPassed({ failure, lacking, excess }: Verdict): boolean {
  return failure === null && lacking.length + excess.length === 0;
}

/** Names sites with equal faults together. */
export function describeVerdicts({ bucket }: Fleet, verdicts: readonly Verdict[]): readonly string[] {
  const linesOf = ({ failure, lacking, excess }: Verdict) => [
    ...lacking.map((right) => `  cannot ${right}`),
    ...excess.map((right) => `  can ${right}, but must not`),
    ...(failure === null ? [] : [`  ${failure}`]),
  ];
  const failed = verdicts.filter((verdict) => !hasPassed(verdict));
  const groups = [...Map.groupBy(failed, (verdict) => linesOf(verdict).join()).values()];
  const remedy = bucket.address.startsWith('s3:')
    ? 'Give each credential its policy.json, and no other right. To write these files again: trivet fleet policies'
    : 'Give each user the rights that docs/fleet.md#the-bucket lists, and no others.';
  return [
    ...groups.flatMap((same) => [firstOf(same.map(({ site }) => site)), ...linesOf(same[0]!)]),
    `The credential works, and is confined, for ${verdicts.length - failed.length} of ${count(verdicts.length, 'site')}.`,
    ...(failed.some(({ failure }) => failure === null) ? [describeWideRights(bucket) ?? remedy] : []),
  ];
}

function findKeyFiles(place: string): readonly string[] {
  const kind = statSync(place, { throwIfNoEntry: false });
  if (kind?.isFile()) return [place];
  const folders = kind?.isDirectory() ? ['.', ...readdirSync(place).sort()] : [];
  const files = folders.map((name) => path.join(place, name, keyFile)).filter(existsSync);
  if (files.length > 0) return files;
  throw new BuildError(
    'usage',
    `That path has no ${keyFile}: name the folder that trivet fleet add or trivet factory batch --sites has written.`,
  );
}

async function readKey(file: string): Promise<SiteKey> {
  const text = await readInput(file, { what: 'The site key', code: 'keys', from: '.' });
  // A parser's message would quote the secret.
  const key = parseSiteKey(/\bs1\.[\w-]+/.exec(text)?.[0] ?? '');
  if (key === null) throw new BuildError('keys', `${file} has no valid site key: take it from your backup.`);
  return key;
}
