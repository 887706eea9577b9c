/** Writes the new credentials of a rotation, for the bucket's server. */
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { stringify } from 'yaml';
import { Bucket, type BucketLocation } from '../../../../runtime/components/bucket/bucket.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { keySecretOf, type SiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { writeWhole } from '../../factory/write-batch.ts';
import { credentialsFile, writeCredentials } from '../add-sites.ts';
import { iamPolicyOf } from '../bucket-rights.ts';

interface FileOptions {
  readonly isByHand: boolean;
  /** The buckets from which a revoked site may have to fetch its new key. */
  readonly revokedIn?: readonly BucketLocation[];
  /** Creates the folder of a site, with further files. */
  readonly writeDevices?: (folder: string) => Promise<unknown>;
}

/** Returns the next steps. @throws BuildError */
export async function writeRotationFiles(
  out: string,
  keys: readonly SiteKey[],
  { isByHand, revokedIn = [], writeDevices = mkdir }: FileOptions,
): Promise<readonly string[]> {
  const old = revokedIn.map((location) => new Bucket(location, null)).filter(({ isS3 }) => isS3);
  await writeWhole({ directory: out, signal: undefined }, async (unfinished) => {
    for (const key of keys) {
      const [folder, bucket] = [path.join(unfinished, key.name), new Bucket(key.bucket, null)];
      const write = (name: string, text: string) =>
        writeFile(path.join(folder, name), text, { mode: 0o600, flush: isByHand });
      await writeDevices(folder);
      if (isByHand) await write('site-key.yaml', stringify(keySecretOf(key), { lineWidth: 0 }));
      if (bucket.isS3) await write('policy.json', JSON.stringify(iamPolicyOf(bucket, key.name), null, 2));
      if (old.length > 0)
        await write('revoked-policy.json', JSON.stringify(revokedPolicyOf(old, key.name), null, 2));
    }
    await writeCredentials(unfinished, keys, `-${Date.now()}`);
  });
  const site = keys.length === 1 ? keys[0]!.name : 'SITE';
  const policy = old.length > 0 ? `, as in ${path.join(out, site, 'revoked-policy.json')}` : '';
  return [
    `Register ${path.join(out, credentialsFile)} with the bucket’s server, as for a new site.`,
    ...(revokedIn.length > 0
      ? [`Do not delete the old credential yet. Let it only read ${pathOf('configuration', site)}${policy}.`]
      : []),
    ...(isByHand
      ? [`Then run for the cluster: kubectl apply -f ${path.join(out, site, 'site-key.yaml')}`]
      : []),
  ];
}

function revokedPolicyOf(buckets: readonly Bucket[], site: string) {
  const files = buckets.map(
    ({ name, prefix }) => `arn:aws:s3:::${name}/${prefix}${pathOf('configuration', site)}`,
  );
  return {
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: ['s3:GetObject'], Resource: [...new Set(files)] }],
  };
}
