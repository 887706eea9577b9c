/**
 * Asks the ACME server whether a certificate is due, and orders it into its record. Each step that counts for
 * a limit is recorded first, so that any later leader continues the same order.
 */
import { pause, timeOf } from '../../../base/clock.ts';
import type { Informer } from '../../../kubernetes/client/machinery/informer.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { openAccount } from '../acme/account.ts';
import { type Directory, readDirectory, readRenewalWindow } from '../acme/directory.ts';
import { completeOrder, createOrder } from '../acme/order.ts';
import { AcmeError } from '../acme/transport.ts';
import type { Outcome } from '../attempts.ts';
import type { IssuerContext } from '../issuers.ts';
import { accountKey, challengesRef, writeData } from '../own-objects.ts';
import { type CertificateSettings, renewalTime } from '../plan-certificate.ts';
import { readPair } from '../tls-secret.ts';
import {
  type Attempt,
  afterFailure,
  findDelay,
  isObsolete,
  maxEqualCertificates,
  weekMilliseconds,
} from './limits.ts';
import { type Issued, type OpenRecord, openRecord, readRecord } from './record.ts';
import { chooseIssued, untilNextCheck } from './renewal.ts';
import { publishAnswers, type SelfCheckContext } from './self-check.ts';

export interface OrderContext extends IssuerContext, SelfCheckContext {
  readonly records: Informer;
}

export interface Need {
  readonly hosts: readonly string[];
  readonly settings: CertificateSettings;
  /** The certificate of this server for these names that the Secret has. */
  readonly held: Issued | undefined;
  /** Whether nothing is due as far as the cluster knows. A missing network is then no problem. */
  readonly isRoutine: boolean;
}

interface Session extends Need {
  readonly directory: Directory;
  readonly record: OpenRecord;
}

const hour = 3_600_000;
const clockIsAhead =
  'The cluster’s clock is ahead of the ACME server, so the certificate is kept. Give the machines a time server.';

/** Rejects after failures that count for no limit. */
export async function pursueCertificate(context: OrderContext, need: Need): Promise<Outcome> {
  const { client, clock, signal } = context;
  const { acmeServer: server, acmeCa: ca } = need.settings;
  let directory: Directory;
  try {
    directory = await readDirectory({ ca, signal }, server, clock);
  } catch (error) {
    if (!need.isRoutine || !(error instanceof AcmeError)) throw error;
    return { waitMilliseconds: Math.max(hour, error.waitMilliseconds) };
  }
  const record = await openRecord(client, { server, hosts: need.hosts }, directory.now);
  const held = chooseIssued(record.now().issued, need.held);
  const window = held ? await windowOf(context, directory, held) : null;
  const waitMilliseconds = held && !record.now().isAsked ? untilNextCheck(held, window, directory.now()) : 0;
  if (!held || waitMilliseconds === 0)
    return await orderWithinLimits(context, { ...need, held, directory, record }, window?.id);
  const isAhead = clock.wallNow() > Math.max(renewalTime(held), directory.now() + hour);
  return { waitMilliseconds, ...(isAhead && { message: clockIsAhead }) };
}

async function windowOf({ thread }: OrderContext, directory: Directory, { chain, notAfter }: Issued) {
  if (directory.urlOf('renewalInfo') === '' || notAfter < directory.now()) return null;
  const id = await thread.run('renewalId', chain);
  return id === null ? null : await readRenewalWindow(directory, id);
}

async function orderWithinLimits(
  context: OrderContext,
  session: Session,
  replaces?: string,
): Promise<Outcome> {
  const { directory, record, settings, hosts, held } = session;
  const others = context.records.lister
    .all()
    .flatMap((secret) => readRecord(secret) ?? [])
    .filter((one) => one.server === settings.acmeServer && one.hosts.join() !== hosts.join());
  const attempt = (): Attempt => ({
    record: record.now(),
    others,
    isRenewal: held !== undefined,
    email: settings.acmeEmail,
    now: directory.now(),
  });
  const { order } = record.now();
  if (order && order.at + weekMilliseconds < directory.now()) await record.change({ order: undefined });
  try {
    if (findDelay(attempt()) === null) {
      await obtain(context, session, replaces);
      await tidy(context, directory.now());
      return { waitMilliseconds: 60_000 };
    }
  } catch (error) {
    if (!(error instanceof AcmeError) || error.kind === 'free') throw error;
    await record.change(afterFailure(attempt(), error));
    if (error.kind === 'refused') await tidy(context, directory.now());
  }
  const delay = findDelay(attempt());
  if (delay === null) return { waitMilliseconds: 0 };
  const message = `${delay.message} The next attempt is at ${timeOf(delay.until)}.`;
  return { waitMilliseconds: delay.until - directory.now(), message };
}

async function obtain(context: OrderContext, session: Session, replaces?: string): Promise<void> {
  const { client, thread, clock, signal } = context;
  const { directory, record, settings, hosts, held } = session;
  const account = await openAccount(directory, settings.acmeEmail, await accountKey(client));
  let { order } = record.now();
  if (order === undefined) {
    // A datastore that takes no writes must not leave an order behind at each attempt.
    await record.change({});
    const request = await thread.run('createRequest', hosts);
    order = {
      ...request,
      url: await createOrder(account, hosts, replaces),
      at: directory.now(),
      isSigned: false,
    };
    await record.change({ order });
  }
  const url = await completeOrder({
    ...order,
    account,
    hosts,
    publish: (answers) => publishAnswers(context, hosts[0] ?? '', answers),
    wait: (milliseconds) => pause(clock, milliseconds, signal),
  });
  if (!order.isSigned)
    await record.change({
      order: { ...order, isSigned: true },
      signedAt: [...record.now().signedAt, directory.now()].slice(-maxEqualCertificates),
      ...(!held && { firstSignedAt: directory.now() }),
    });
  const pair = { key: order.key, chain: (await account.post(url)).text };
  const facts = readPair(pair);
  if (facts?.hosts.join() !== hosts.join())
    throw new AcmeError(
      'wrong',
      'The ACME server has sent a certificate for another key or other names: use another server.',
    );
  const issued = { ...pair, notBefore: facts.notBefore, notAfter: facts.notAfter };
  await record.change({ issued, order: undefined, failure: undefined, isAsked: false, refused: 0, busy: 0 });
}

/** Ignores failures, because the next order does the same. */
async function tidy({ client, records }: OrderContext, now: number): Promise<void> {
  await writeData(client, challengesRef, {}).catch(() => {});
  for (const secret of records.lister.all()) {
    const record = readRecord(secret);
    if (record !== null && isObsolete(record, now))
      await perform(client, removalOf(resources.secrets, secret)).catch(() => {});
  }
}
