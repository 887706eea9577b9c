/** Decides whether a Secret needs a new certificate, from whom, and what to report. Pure. */

import { timeOf } from '../../base/clock.ts';
import type { AddonsConfig } from '../../config/addons/list.ts';
import { isProvable } from './names.ts';
import type { SecretFacts, Validity } from './tls-secret.ts';
import { issuerAnnotation, maxHosts, type WantedSecret } from './wanted-secrets.ts';

export type CertificateSettings = NonNullable<AddonsConfig['certificates']>;

export interface Observed {
  readonly wanted: Pick<WantedSecret, 'hosts' | 'isDefault' | 'issuer'>;
  readonly secret: SecretFacts;
  readonly settings: CertificateSettings;
  readonly siteIssuer: string;
  /** A wanted host that belongs to the machines, and whether the CA of the site has signed the Secret. */
  readonly machineName?: { readonly host: string; readonly isSigned: boolean } | undefined;
  readonly nowMilliseconds: number;
  /** Whether a time server has set the clock. */
  readonly isClockSet: boolean;
}

export interface CertificatePlan {
  /** The CA of the site must sign a certificate with these dates. */
  readonly sign?: Validity;
  /** The Secret uses ACME. It lacks the certificate, or that seems old, or only the server can know more. */
  readonly order?: 'new' | 'renewal' | 'check';
  /** Full sentences. */
  readonly problem?: string;
}

const day = 86_400_000;
/** Visitors' clocks may be this far behind. */
const backdatedMilliseconds = 24 * day;
/** Apple's devices refuse a certificate that is valid for longer. */
const maxValidMilliseconds = 825 * day;
const tooLong =
  'Apple’s devices refuse its certificate, which covers more than 825 days because the clock has jumped. Give the machines a time server, or delete the Secret if the clock is right.';

export function planCertificate(observed: Observed): CertificatePlan {
  const { wanted, secret, settings, nowMilliseconds } = observed;
  const { certificate } = secret;
  if (secret.owner === 'user' || wanted.issuer === 'none' || !(settings.enabled || wanted.isDefault))
    return warnOfExpiry(observed, 'Trivet does not renew it: put a new certificate into the Secret.');
  const problem = whyNot(observed);
  if (problem !== null) return { problem };
  const usesAcme = settings.acmeServer !== '' && wanted.issuer !== 'site' && wanted.hosts.every(isProvable);
  if (!usesAcme) return planForUser(observed);
  // The CA of the site bridges the time until the first order succeeds.
  if (certificate === null || secret.issuer.startsWith('site')) {
    const bridge = planForUser(observed);
    return { ...(bridge.sign && bridge), order: 'new' };
  }
  const warning = warnOfExpiry(observed, 'It is renewed as soon as the ACME server allows.');
  if (!matches(observed, settings.acmeServer)) return { ...warning, order: 'new' };
  return nowMilliseconds >= renewalTime(certificate) ? { ...warning, order: 'renewal' } : { order: 'check' };
}

/** ACME servers ask for a renewal after two thirds of the lifetime. */
export function renewalTime({ notBefore, notAfter }: Validity): number {
  return notAfter - (notAfter - notBefore) / 3;
}

function whyNot({ wanted: { hosts, issuer }, settings: { domains } }: Observed): string | null {
  if (!['', 'site'].includes(issuer)) return `The annotation ${issuerAnnotation} must be "site" or "none".`;
  if (hosts.length === 0) return 'A certificate needs a host name: add one to the Ingress or the listener.';
  if (hosts.length > maxHosts) return `A certificate can have ${maxHosts} host names: use several Secrets.`;
  const foreign = hosts.find((host) => !domains.some((domain) => `.${host}`.endsWith(`.${domain}`)));
  if (domains.length === 0 || foreign === undefined) return null;
  return `${foreign} is outside of the allowed domains. To add it: trivet enable certificates --set domains=…`;
}

/** An existing certificate for a machine's name is renewed, so that its application goes on. */
function planForUser(observed: Observed): CertificatePlan {
  const { machineName, settings, siteIssuer } = observed;
  if (machineName === undefined || settings.machineNames === 'allow') return planSigning(observed);
  const isRenewed = machineName.isSigned && matches(observed, siteIssuer);
  const problem = `${isRenewed ? 'With its' : 'It gets no'} certificate for ${machineName.host}${isRenewed ? ',' : ', with which'} it could pose as the machines themselves. Use another host name, or allow it: trivet enable certificates --set machineNames=allow`;
  return { ...(isRenewed && planSigning(observed)), problem };
}

function matches({ secret, wanted }: Observed, issuer: string): boolean {
  return secret.issuer === issuer && secret.certificate?.hosts.join() === wanted.hosts.join();
}

/**
 * Renews after a third of the lifetime, so that the certificate stays valid if the clock is months behind.
 */
function planSigning(observed: Observed): CertificatePlan {
  const { nowMilliseconds: now, isClockSet } = observed;
  const lifetime = observed.settings.days * day;
  const sign = { notBefore: now - backdatedMilliseconds, notAfter: now + lifetime };
  if (observed.secret.certificate === null) return { sign };
  const { notBefore, notAfter } = observed.secret.certificate;
  const isOld = (end: number): boolean => end - now < (lifetime * 2) / 3;
  const isOutside = now < notBefore || now > notAfter;
  // The clock is wrong now, or was wrong before. A certificate for both times works in either case.
  if (isOutside && !isClockSet) {
    const both = {
      notBefore: Math.min(notBefore, sign.notBefore),
      notAfter: Math.max(notAfter, sign.notAfter),
    };
    const end = Math.min(both.notAfter, both.notBefore + maxValidMilliseconds - day);
    return { sign: end >= notAfter && !isOld(end) ? { ...both, notAfter: end } : both };
  }
  const isTooLong = notAfter - notBefore > maxValidMilliseconds;
  const isDue = isOutside || (isTooLong && isClockSet) || isOld(notAfter) || observed.secret.isRenewalAsked;
  if (isDue || !matches(observed, observed.siteIssuer)) return { sign };
  return isTooLong ? { problem: tooLong } : {};
}

function warnOfExpiry(
  { secret: { certificate }, nowMilliseconds }: Observed,
  advice: string,
): CertificatePlan {
  const expiry = certificate && describeExpiry(certificate, nowMilliseconds);
  return expiry ? { problem: `${expiry} ${advice}` } : {};
}

/** Returns null until the last three weeks, or the last quarter of a shorter lifetime. */
export function describeExpiry({ notBefore, notAfter }: Validity, nowMilliseconds: number): string | null {
  const left = notAfter - nowMilliseconds;
  if (left > Math.min(21 * day, (notAfter - notBefore) / 4)) return null;
  return `Its certificate ${left < 0 ? 'expired' : 'expires'} at ${timeOf(notAfter)}.`;
}
