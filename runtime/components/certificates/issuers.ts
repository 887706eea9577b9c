/** Provides the CA of the site, and stores certificates in their Secrets. */
import type { JobThread } from '../../base/threads/job-thread.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { RecordEvent } from '../../kubernetes/client/machinery/record-events.ts';
import { refIn, resources, splitKey } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext } from '../component.ts';
import { authorityName, authorityRef } from './own-objects.ts';
import type * as signing from './signing.ts';
import { filledSecret, type KeyPair, readSecret, tlsType } from './tls-secret.ts';
import type { WantedSecret } from './wanted-secrets.ts';

export interface IssuerContext extends Pick<ComponentContext, 'client' | 'clock' | 'signal'> {
  readonly thread: Pick<JobThread<typeof signing>, 'run'>;
  readonly clusterName: string;
  readonly tell: RecordEvent;
}

/** Returns the Secret of the site's CA. A damaged one is never replaced, because devices trust it. */
export async function provideAuthority({
  client,
  thread,
  clusterName,
}: Pick<IssuerContext, 'client' | 'thread' | 'clusterName'>): Promise<ApiObject> {
  const found = await client.find(authorityRef);
  if (found !== null) return found;
  const pair = await thread.run('createAuthority', clusterName);
  return await client.create(resources.secrets, filledSecret({ metadata: authorityName }, pair, 'itself'));
}

/** Returns the written Secret. */
export async function store(
  { client, tell }: IssuerContext,
  wanted: WantedSecret,
  pair: KeyPair,
  issuer: string,
): Promise<ApiObject> {
  const { key, user, isDefault } = wanted;
  const found = await client.find(refIn(resources.secrets, splitKey(key)));
  if (found !== null && (found.type !== tlsType || readSecret(found).owner === 'user'))
    throw new Error(
      `It has other content, and is not replaced. Give it the type ${tlsType}, or name another Secret.`,
    );
  const { name = '', uid = '' } = user.metadata;
  const ownerReferences = isDefault
    ? [{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name, uid }]
    : [];
  const secret = filledSecret(found ?? { metadata: { ...splitKey(key), ownerReferences } }, pair, issuer);
  const written = await (found === null ? client.create : client.update)(resources.secrets, secret);
  const from = URL.parse(issuer)?.host ?? 'the CA of the site';
  void tell(user, {
    type: 'Normal',
    reason: 'CertificateIssued',
    message: `The Secret ${key} has got a certificate from ${from}.`,
  });
  return written;
}
