/**
 * The objects of the addon in `kube-system`: the CA of the site, the ACME account, challenges and problems.
 */

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { generateKeyPairSync } from '../../base/host/random.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { applyConfigMap } from '../../kubernetes/client/object-records.ts';
import { type ObjectRef, refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../kubernetes/client/writes.ts';
import { provideSecret } from '../own-secret.ts';
import { challengesName } from './names.ts';
import { onlyRecords } from './orders/record.ts';
import { readSecret, tlsType } from './tls-secret.ts';

const namespace = 'kube-system';
const labels = { 'app.kubernetes.io/managed-by': 'trivet' };
export const authorityName = { namespace, name: 'trivet-site-ca' } as const;
export const authorityRef = refIn(resources.secrets, authorityName);
export const challengesRef = refIn(resources.configMaps, challengesName);
export const problemsRef = refIn(resources.configMaps, { namespace, name: 'trivet-certificates' });
const accountRef = refIn(resources.secrets, { namespace, name: 'trivet-acme-account' });
export const onlyTls = { fieldSelector: `type=${tlsType}` } as const;

/** Replaces the data of a ConfigMap. */
export async function writeData(
  client: ApiClient,
  ref: ObjectRef,
  data: Readonly<Record<string, string>>,
): Promise<void> {
  await applyConfigMap(client, ref, data, labels);
}

export async function readProblems(client: ApiClient): Promise<readonly string[]> {
  return ((await client.find(problemsRef))?.data?.problems ?? '').split('\n').filter((line) => line !== '');
}

/** Makes the key at the first call. */
export async function accountKey(client: ApiClient): Promise<KeyObject> {
  const encoding = { format: 'der', type: 'pkcs8' } as const;
  const make = () =>
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export(encoding).toString('base64');
  const secret = await provideSecret(client, accountRef, () => ({
    metadata: { labels },
    data: { key: make() },
  }));
  try {
    return createPrivateKey({ ...encoding, key: Buffer.from(secret.data?.key ?? '', 'base64') });
  } catch {
    throw new Error(
      `The Secret ${namespace}/${accountRef.name} is damaged: delete it to get a new ACME account.`,
    );
  }
}

/** Never deletes a certificate or CA that a user has supplied. */
export async function removeOwnObjects(client: ApiClient, withData: boolean): Promise<void> {
  for (const ref of [challengesRef, problemsRef, ...(withData ? [accountRef] : [])])
    await perform(client, { kind: 'remove', ref });
  if (!withData) return;
  for (const record of (await client.list({ ...resources.secrets, namespace, ...onlyRecords })).items)
    await perform(client, removalOf(resources.secrets, record));
  const { items } = await client.list({ ...resources.secrets, namespace: '', ...onlyTls });
  for (const secret of items)
    if (readSecret(secret).owner === 'addon') await perform(client, removalOf(resources.secrets, secret));
}
