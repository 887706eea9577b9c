import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { objectAt } from '../../api/objects/read-path.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, openCluster, runControllers } from '../testing/open-cluster.ts';
import { planTokenSecret } from './token-secrets.ts';

const type = 'kubernetes.io/service-account-token';
const nameKey = 'kubernetes.io/service-account.name';
const uidKey = 'kubernetes.io/service-account.uid';
const encode = (text: string): string => Buffer.from(text).toString('base64');
const tokens = {
  sign: (account: ApiObject, secret: string): string => `${account.metadata.name}/${secret}`,
  isOver: (token: string): boolean => token === 'over',
};

function secretOf(annotations: Record<string, string>, data: object = {}): ApiObject {
  const metadata = { name: 's', namespace: 'd', uid: 'u', annotations };
  return { kind: 'Secret', apiVersion: 'v1', metadata, type, data };
}

const account: ApiObject = {
  kind: 'ServiceAccount',
  apiVersion: 'v1',
  metadata: { name: 'a', uid: 'uid-a' },
};

t.test('planTokenSecret adds missing data, updates outdated data, and keeps a valid token', async (t) => {
  const plan = (secret: ApiObject, certificate = 'CA') =>
    planTokenSecret({ secret, account, certificate, tokens });
  const whole = { 'ca.crt': encode('CA'), namespace: encode('d'), token: encode('a/s') };
  t.match(plan(secretOf({ [nameKey]: 'a' })), [
    { kind: 'update', object: { data: whole, metadata: { annotations: { [uidKey]: 'uid-a' } } } },
  ]);
  const done = secretOf({ [nameKey]: 'a', [uidKey]: 'uid-a' }, { ...whole, token: encode('own') });
  t.same(plan(done), []);
  t.match(plan(done, 'another'), [
    { object: { data: { 'ca.crt': encode('another'), token: encode('own') } } },
  ]);
  t.same(plan({ ...done, type: 'Opaque' }, 'another'), [], 'a Secret of another type is not changed');
  const over = secretOf({ [nameKey]: 'a', [uidKey]: 'uid-a' }, { ...whole, token: encode('over') });
  t.match(plan(over), [{ object: { data: whole } }], 'a token whose signing key was removed is replaced');
});

t.test('planTokenSecret deletes the Secret of an account that was deleted or replaced', async (t) => {
  const secret = secretOf({ [nameKey]: 'a', [uidKey]: 'uid-before' });
  for (const found of [null, account]) {
    const plan = planTokenSecret({ secret, account: found, certificate: '', tokens });
    t.has(plan, [{ kind: 'remove', options: { uid: 'u' } }]);
  }
});

t.test('startControllers adds a token to a Secret, and deletes the Secret with its account', async (t) => {
  const cluster = await openCluster(t);
  const { client } = cluster;
  const { warnings } = runControllers(t, cluster, { accountTokens: tokens });
  await client.create(resources.namespaces, namespaceOf('d'));
  await until('the namespace has its default account', () =>
    client.find({ ...resources.serviceAccounts, namespace: 'd', name: 'default' }),
  );
  const { data: _, ...asked } = secretOf({ [nameKey]: 'default' });
  await client.create(resources.secrets, { ...asked, metadata: { ...asked.metadata, uid: '' } } as ApiObject);
  const ref = { ...resources.secrets, namespace: 'd', name: 's' };
  const data = await until('the Secret has a token', async () => {
    const found = objectAt(await client.get(ref), 'data');
    return found.token === undefined ? null : found;
  });
  t.same(data, { 'ca.crt': encode('CA'), namespace: encode('d'), token: encode('default/s') });
  await client.remove({ ...resources.serviceAccounts, namespace: 'd', name: 'default' });
  await until('the Secret is deleted', async () => (await client.find(ref)) === null);
  t.same(warnings, []);
});
