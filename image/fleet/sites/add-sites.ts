/** Makes the keys of new sites, and adds their public halves to `fleet.json`. */

import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { stringify } from 'yaml';
import { Bucket } from '../../../runtime/components/bucket/bucket.ts';
import { keySecretOf, makeSiteKey, type SiteKey } from '../../../runtime/components/fleet/format/site-key.ts';
import type { Trust } from '../../../runtime/components/fleet/format/trust.ts';
import { BuildError } from '../../base/build-error.ts';
import { csvCell } from '../factory/batch-files.ts';
import { writeWhole } from '../factory/write-batch.ts';
import { iamPolicyOf, seaweedIdentityOf } from './bucket-rights.ts';
import { lockFleet, writeFleet } from './change-fleet.ts';
import { type Fleet, fleetFiles } from './fleet-directory.ts';
import { backupsEnabledIn } from './has-backups.ts';
import { trustOf } from './keys/fleet-trust.ts';
import type { NewSite } from './read-sites.ts';

export interface AddOptions {
  /** The fleet's directory. */
  readonly directory: string;
  /** The directory for the secrets. It must not exist yet. */
  readonly out: string;
  readonly signal?: AbortSignal;
  /** Creates the folder of a site, with further files. */
  readonly writeDevices?: (folder: string, key: SiteKey, site: NewSite) => Promise<unknown>;
}

export const credentialsFile = 'credentials.csv';
const secret = { mode: 0o600, flush: true };

/** Adds all sites or none. Returns lines that describe the files. @throws BuildError */
export async function addSites(sites: readonly NewSite[], options: AddOptions): Promise<readonly string[]> {
  const { directory, out, signal, writeDevices } = options;
  using locked = await lockFleet(directory);
  const { fleet } = locked;
  const names = new Set(fleet.sites.map(({ name }) => name));
  const taken = sites.find(({ name }) => names.has(name))?.name;
  if (taken !== undefined)
    throw new BuildError(
      'factory',
      `${fleetFiles.list} has a site ${taken} already: choose another name. To replace its machines, run: trivet fleet replace ${taken}`,
    );
  const bucket = new Bucket(fleet.nextBucket ?? fleet.bucket, null);
  const trust = trustOf(fleet);
  const hasBackups = backupsEnabledIn(directory);
  const keys = sites.map((site) => keyFor(fleet, trust, { ...site, hasBackups: hasBackups(site) }));
  await writeWhole({ directory: out, signal }, async (unfinished) => {
    for (const [index, key] of keys.entries()) {
      const folder = path.join(unfinished, key.name);
      await (writeDevices?.(folder, key, sites[index]!) ?? mkdir(folder));
      await writeFile(
        path.join(folder, 'site-key.yaml'),
        stringify(keySecretOf(key), { lineWidth: 0 }),
        secret,
      );
      if (bucket.isS3)
        await writeFile(path.join(folder, 'policy.json'), format(iamPolicyOf(bucket, key.name)));
    }
    await writeCredentials(unfinished, keys);
  });
  const added = keys.map(({ name, labels, signingKey, reader }, index) => ({
    name,
    labels,
    values: sites[index]!.values,
    ...(writeDevices &&
      Object.keys(sites[index]!.network ?? {}).length > 0 && { hasOwnNetwork: true as const }),
    signingKey,
    readerKey: reader.publicKey,
    ...((fleet.nextBucket || fleet.formerBuckets) && {
      keys: {
        origin: signingKey,
        former: [],
        bucket: (fleet.nextBucket ?? fleet.bucket).address,
        ...(fleet.nextBucket && { move: 'moved' as const }),
      },
    }),
  }));
  try {
    writeFleet(directory, { ...fleet, sites: [...fleet.sites, ...added] });
  } catch (error) {
    await rm(out, { recursive: true });
    throw error;
  }
  return descriptions.slice(0, bucket.isS3 ? undefined : 2);
}

const descriptions = [
  '  SITE/site-key.yaml       the key of a site, for a cluster that exists already. Secret.',
  '  credentials.csv          the credential of each site, which the bucket’s server must know. Secret.',
  '  SITE/policy.json         the rights that this credential needs, as an IAM policy',
  '  seaweedfs.json           all credentials and rights, as identities of SeaweedFS. Secret.',
];

/** The key has only the number of the list of people, so that no older list counts. */
export function keyFor(
  { bucket, nextBucket, fleetKey, readers }: Fleet,
  trust: Trust,
  {
    name,
    labels,
    credential,
    hasBackups,
  }: Pick<NewSite, 'name' | 'labels' | 'credential'> & Pick<SiteKey, 'hasBackups'>,
): SiteKey {
  const made = { id: randomBytes(10).toString('hex').toUpperCase(), secret: randomBytes(20).toString('hex') };
  const seed = randomBytes(32).toString('base64');
  return makeSiteKey({
    name,
    seed,
    fleetKey,
    trust: { ...trust, list: null },
    bucket: nextBucket ?? bucket,
    credential: credential ?? made,
    labels,
    readers,
    ...(hasBackups && { hasBackups }),
  });
}

/** @param suffix keeps the names of the identities apart from earlier ones */
export async function writeCredentials(
  directory: string,
  keys: readonly SiteKey[],
  suffix = '',
): Promise<void> {
  const rows = keys.map(
    ({ name, credential }) => `${[name, credential.id, credential.secret].map(csvCell).join()}\n`,
  );
  await writeFile(
    path.join(directory, credentialsFile),
    `site,access key,secret key\n${rows.join('')}`,
    secret,
  );
  const identities = keys.flatMap((key) => {
    const bucket = new Bucket(key.bucket, null);
    const identity = seaweedIdentityOf(bucket, key);
    return bucket.isS3 ? { ...identity, name: identity.name + suffix } : [];
  });
  if (identities.length > 0)
    await writeFile(path.join(directory, 'seaweedfs.json'), format({ identities }), secret);
}

function format(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
