/** Gets certificates from the CA of the site or from an ACME server, and stores them in their Secrets. */
import { type Clock, pause } from '../../base/clock.ts';
import type { JobThread } from '../../base/threads/job-thread.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { RecordEvent } from '../../kubernetes/client/machinery/record-events.ts';
import { refIn, resources, splitKey } from '../../kubernetes/client/object-ref.ts';
import { openAccount } from './acme/account.ts';
import { orderCertificate } from './acme/order.ts';
import { AcmeError } from './acme/transport.ts';
import { accountKey, authorityName, authorityRef, challengesRef, writeData } from './own-objects.ts';
import type { CertificateSettings } from './plan-certificate.ts';
import type * as signing from './signing.ts';
import { filledSecret, type KeyPair, readPair, readSecret, tlsType } from './tls-secret.ts';
import type { WantedSecret } from './wanted-secrets.ts';

export interface IssuerContext {
  readonly client: ApiClient;
  readonly thread: Pick<JobThread<typeof signing>, 'run'>;
  readonly clusterName: string;
  readonly tell: RecordEvent;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** The ingress of every node has this long to learn the answers, before the ACME server asks for them. */
const spreadMilliseconds = 5_000;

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

/**
 * @param dueMilliseconds no order is made before this time on the server's clock, because a wrong clock here
 * would order again and again
 */
export async function order(
  context: IssuerContext,
  wanted: WantedSecret,
  settings: CertificateSettings,
  dueMilliseconds: number,
) {
  const { client, thread, clock, signal } = context;
  const { acmeServer: server, acmeEmail: email, acmeCa: ca } = settings;
  const account = await openAccount({ server, email, ca, signal, key: await accountKey(client) });
  if (account.serverMilliseconds < dueMilliseconds - 3_600_000)
    throw new AcmeError(
      'clock',
      'The cluster’s clock is ahead of the ACME server, so the certificate is kept. Give the machines a time server.',
    );
  const { key, request } = await thread.run('createRequest', wanted.hosts);
  const wait = (milliseconds: number) => pause(clock, milliseconds, signal);
  const publish = (answers: Record<string, string>) =>
    writeData(client, challengesRef, answers).then(() => wait(spreadMilliseconds));
  try {
    const pair = {
      key,
      chain: await orderCertificate({ account, hosts: wanted.hosts, request, publish, wait }),
    };
    if (readPair(pair)?.hosts.join() !== wanted.hosts.join())
      throw new AcmeError(
        'wrong',
        'The ACME server has sent a certificate for another key or other names: use another server.',
      );
    return await store(context, wanted, pair, server);
  } finally {
    // The next order replaces the answers anyway.
    await writeData(client, challengesRef, {}).catch(() => {});
  }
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
    message: `The Secret ${key} has a new certificate from ${from}.`,
  });
  return written;
}
