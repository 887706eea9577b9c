/** Chooses the next step for one Secret. A recorded certificate comes before a new signature or order. */
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources, splitKey } from '../../kubernetes/client/object-ref.ts';
import type { Outcome } from './attempts.ts';
import { store } from './issuers.ts';
import { type OrderContext, pursueCertificate } from './orders/pursue.ts';
import { openRecord, ordersRecord, type RecordId, readRecord, recordName } from './orders/record.ts';
import { chooseIssued } from './orders/renewal.ts';
import type { CertificatePlan, CertificateSettings } from './plan-certificate.ts';
import { filledSecret, type KeyPair, pairIn, type SecretFacts, siteIssuer } from './tls-secret.ts';
import type { WantedSecret } from './wanted-secrets.ts';

export interface Situation {
  readonly wanted: WantedSecret;
  readonly object: ApiObject | null;
  readonly secret: SecretFacts;
  readonly plan: CertificatePlan;
  readonly settings: CertificateSettings;
  /** Null if the CA of the site is damaged. */
  readonly authority: KeyPair | null;
}

/** `inputs` tells steps apart: a step with other inputs does not wait for the pause of the previous one. */
export type Step = { readonly inputs: readonly unknown[] } & (
  | { readonly write: () => Promise<ApiObject> }
  | { readonly askServer: () => Promise<Outcome> }
);

export function nextStep(context: OrderContext, situation: Situation): Step | null {
  const { wanted, object, secret, plan, settings } = situation;
  if (plan.order === undefined) return signingStep(context, situation);
  const [{ hosts }, { certificate }] = [wanted, secret];
  const shared = { server: settings.acmeServer, hosts };
  const ofNamespace = { ...shared, namespace: splitKey(wanted.key).namespace };
  // A damaged record stops only the steps that open it, and these report it.
  const read = (id: RecordId) =>
    readRecord(context.records.lister.byKey(keyOf({ metadata: recordName(id) }))) ?? ordersRecord.empty;
  const { issued, isAsked, failure } = read(shared);
  const held = certificate && plan.order !== 'new' ? { ...pairIn(object), ...certificate } : undefined;
  const best = chooseIssued(issued, read(ofNamespace).issued, held);
  // After the hosts have changed back, their old record must not displace a certificate that still works.
  const isStale =
    best &&
    secret.issuer === shared.server &&
    best.notAfter < Math.min(context.clock.wallNow(), certificate?.notAfter ?? 0);
  if (best && best.chain !== held?.chain && !(isStale && held === undefined))
    return { inputs: ['fill', best.chain], write: () => store(context, wanted, best, shared.server) };
  if (object && secret.isRenewalAsked)
    return { inputs: ['ask'], write: () => recordRequest(context, shared, object, secret) };
  if (plan.sign) return signingStep(context, situation);
  const isRoutine = plan.order === 'check' && !isAsked;
  return {
    inputs: [plan.order, held?.chain, isAsked, failure?.pauseMilliseconds === 0],
    askServer: async () => {
      // A certificate may have no record yet. The renewal does not depend on this one.
      if (held && best === held)
        await openRecord(context.client, ofNamespace, () => held.notBefore)
          .then((record) => record.change({ issued: held }))
          .catch(() => {});
      return await pursueCertificate(context, { hosts, settings, held, isRoutine });
    },
  };
}

function signingStep(context: OrderContext, { wanted, plan: { sign }, authority }: Situation): Step | null {
  if (sign === undefined || authority === null) return null;
  const issuer = siteIssuer(authority);
  return {
    inputs: ['sign', issuer],
    write: async () =>
      store(context, wanted, await context.thread.run('issue', authority, wanted.hosts, sign), issuer),
  };
}

/** Moves the user's request for a renewal from the Secret's annotation into the record. */
async function recordRequest(
  { client, clock }: OrderContext,
  id: RecordId,
  object: ApiObject,
  { issuer }: SecretFacts,
): Promise<ApiObject> {
  const record = await openRecord(client, id, clock.wallNow);
  const { failure } = record.now();
  await record.change({ isAsked: true, failure: failure && { ...failure, pauseMilliseconds: 0 } });
  return await client.update(resources.secrets, filledSecret(object, pairIn(object), issuer));
}
