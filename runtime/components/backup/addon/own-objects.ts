/** The objects of the addon in `kube-system`: the repository's key, the bucket's key, and the last run. */

import { randomBytes } from '../../../base/host/random.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { type Repository, repositorySchema } from '../../../cluster/backup/repository.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { applyConfigMap, decodeFrom, entryFor } from '../../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { type FleetBackups, mayStart } from '../../first-start.ts';
import { provideSecret, secretText } from '../../own-secret.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import { locateBucket } from '../stores/locate-bucket.ts';
import { parseDisk } from './declaration.ts';
import { type RunRecord, recordSchema } from './plan-schedule.ts';

const namespace = 'kube-system';
const recordName = { namespace, name: 'trivet-backup' };
export const recordRef = refIn(resources.configMaps, recordName);
export const needsRepository =
  'The addon backup has no repository, and no fleet with an S3 bucket: trivet enable backup --set repository=s3:https://HOST/BUCKET/PATH';

interface Target extends Pick<Repository, 'address' | 'region' | 'ca'> {
  /** Only in the fleet's bucket. */
  readonly fleet: FleetBackups | null;
}

/** Returns where the backups go. The address is '' if there is no such place. */
export async function readTarget({ config, use }: BackupContext): Promise<Target> {
  const { repository: address, region, ca } = addonSettings(config(), 'backup');
  const fleet = address === '' && config().addons.fleet?.enabled ? (await use('fleet')).backups() : null;
  return { address, region, ca, ...fleet, fleet };
}

/** Makes the repository's password at the first call. `keyId` changes with the password. */
export async function readRepository(
  site: BackupContext,
): Promise<{ readonly repository: Repository; readonly keyId: string; readonly epoch: number | null }> {
  const { client } = site;
  const { fleet, ...target } = await readTarget(site);
  if (target.address === '') throw new Error(needsRepository);
  requireQuorum(site);
  if (!(await mayStart(site))) throw new Error('The site is blank, and waits for its restore.');
  const { credentials } = addonSettings(site.config(), 'backup');
  const access = fleet ?? (parseDisk(target.address) === null ? await readBucketKey(site, credentials) : {});
  // The thief of a revoked key may know the earlier password.
  const keyName = { namespace, name: `trivet-backup-key${fleet?.epoch ? `-${fleet.epoch}` : ''}` };
  const make = () => ({ immutable: true, stringData: { password: randomBytes(32).toString('hex') } });
  const key = await provideSecret(client, refIn(resources.secrets, keyName), make);
  const password = secretText(key, 'password').trim();
  if (password === '') throw new Error(`The Secret ${namespace}/${keyName.name} needs the key "password".`);
  const keyId = `${key.metadata.uid}/${key.metadata.resourceVersion}`;
  const repository = repositorySchema.parse({ ...target, password, ...access });
  return { repository: await locateBucket(repository, site.signal), keyId, epoch: fleet?.epoch ?? null };
}

export async function readBucketKey({ client }: BackupContext, name: string) {
  const secret = await client.find(refIn(resources.secrets, { namespace, name }));
  const accessKeyId = secretText(secret, 'AWS_ACCESS_KEY_ID').trim();
  const secretAccessKey = secretText(secret, 'AWS_SECRET_ACCESS_KEY').trim();
  if ([accessKeyId, secretAccessKey].every((text) => /^[ -~]+$/.test(text)))
    return { accessKeyId, secretAccessKey };
  throw new Error(
    `The Secret ${namespace}/${name} lacks the bucket’s key: kubectl -n ${namespace} create secret generic ${name} --from-literal=AWS_ACCESS_KEY_ID=… --from-literal=AWS_SECRET_ACCESS_KEY=…`,
  );
}

export const runRecord = defineRecord({
  title: 'the record of the last backup',
  place: { configMap: 'trivet-backup/record' },
  version: 1,
  schema: recordSchema,
  empty: null,
  // It may say that the repository is damaged, so that no old backup may expire.
  whenDamaged: {
    advice: `No backup is made. Delete it, and then run "trivet backups check": kubectl delete configmap -n ${namespace} ${recordName.name}`,
  },
});

/** Returns null if there is none. Rejects with a `RecordError` if it is damaged. */
export async function readRecord({ client }: Pick<BackupContext, 'client'>): Promise<RunRecord | null> {
  return decodeFrom(await client.find(recordRef), runRecord);
}

export async function writeRecord({ client }: BackupContext, record: RunRecord): Promise<void> {
  await applyConfigMap(client, recordRef, entryFor(runRecord, record));
}
