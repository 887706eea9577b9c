/**
 * Keeps the certificate of an addon's port on this node: the user's own, or one from the CA of the site. It
 * is saved encrypted, so that the port has it after a restart without a quorum.
 */
import { X509Certificate } from 'node:crypto';
import type { DashboardLinks } from '../../../admin/dashboard.ts';
import { createSecureContext } from '../../../base/host/tls.ts';
import { messageOf } from '../../../base/message-of.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import type { CopyFiles } from '../../../kubernetes/node/local-copy/copy-files.ts';
import { type IssuerContext, provideAuthority } from '../../certificates/issuers.ts';
import { describeExpiry, planCertificate } from '../../certificates/plan-certificate.ts';
import { type KeyPair, pairIn, readPair, siteIssuer } from '../../certificates/tls-secret.ts';

export interface PortCertificate extends KeyPair, Pick<DashboardLinks, 'issuer' | 'fingerprint'> {
  /** The result of `siteIssuer`; '' for other issuers. */
  readonly authority: string;
  readonly hosts: readonly string[];
}

export interface CertificateOptions
  extends Pick<IssuerContext, 'client' | 'thread' | 'clusterName' | 'clock'> {
  readonly addon: 'dashboard' | 'registry';
  readonly files: Pick<CopyFiles, 'load' | 'save'>;
  readonly hosts: () => Promise<readonly string[]>;
  readonly secretName: () => string;
  /** Whether Secrets may be on this node's disk (`localCopy`). */
  readonly maySaveSecrets: () => boolean;
  readonly isClockSet: () => boolean;
}

/** This many failures in a row are not reported, because they are usual while a cluster starts. */
const maxQuietFailures = 5;
const record = 'certificate';

export class CertificateSource {
  readonly #options: CertificateOptions;
  #failures = 0;
  current: PortCertificate | null;
  /** Full sentences. */
  problems: readonly string[] = [];

  constructor(options: CertificateOptions) {
    this.#options = options;
    this.current = (options.files.load().get(record) as PortCertificate | undefined) ?? null;
  }

  /** Resolves with false after a failure. Await it before the next call. */
  async renew(): Promise<boolean> {
    try {
      await this.#update();
      this.#failures = 0;
    } catch (error) {
      this.#failures += 1;
      if (this.#failures > maxQuietFailures)
        this.problems = [
          `The ${this.#options.addon} cannot get its certificate (${messageOf(error)}). It keeps trying.`,
        ];
    }
    return this.#failures === 0;
  }

  async #update(): Promise<void> {
    const { files, maySaveSecrets } = this.#options;
    const problems: string[] = [];
    this.current = (await this.#ofUser(problems)) ?? (await this.#ofSite(problems)) ?? this.current;
    const isSaved = this.current?.issuer === 'site' || (this.current?.issuer === 'user' && maySaveSecrets());
    await files
      .save(new Map(isSaved ? [[record, this.current]] : []), () => false)
      .catch((error: unknown) =>
        problems.push(
          `The ${this.#options.addon} cannot save its certificate (${messageOf(error)}). Check this machine’s disk.`,
        ),
      );
    this.problems = problems;
  }

  /** Returns the current certificate, or else one that nobody trusts. */
  async provide(): Promise<PortCertificate> {
    if (this.current !== null) return this.current;
    const { thread, clusterName } = this.#options;
    const signed = await this.#sign(await thread.run('createAuthority', clusterName), null);
    this.current ??= { ...(signed as PortCertificate), issuer: 'temporary' };
    return this.current;
  }

  async #ofUser(problems: string[]): Promise<PortCertificate | null> {
    const { client, secretName, clock } = this.#options;
    const name = secretName();
    if (name === '') return null;
    const secret = await client.find(refIn(resources.secrets, { namespace: 'kube-system', name }));
    const [pair, subject] = [pairIn(secret), `The ${this.#options.addon}’s Secret kube-system/${name}`];
    const facts = readPair(pair);
    if (facts === null || !isUsable(pair)) {
      const fault = secret === null ? 'does not exist' : 'has no usable certificate with its key';
      problems.push(
        `${subject} ${fault}, so the CA of the site is used. ${secret === null ? 'Create it' : 'Delete it, and create it again'}: kubectl -n kube-system create secret tls ${name} --cert=FILE --key=FILE`,
      );
      return null;
    }
    const expiry = describeExpiry(facts, clock.wallNow());
    if (expiry !== null) problems.push(`${subject} needs a new certificate. ${expiry}`);
    return { ...withFingerprint(pair), issuer: 'user', authority: '', hosts: [] };
  }

  async #ofSite(problems: string[]): Promise<PortCertificate | null> {
    const authority = pairIn(await provideAuthority(this.#options));
    const facts = readPair(authority);
    if (facts?.isCa) {
      const expiry = describeExpiry(facts, this.#options.clock.wallNow());
      if (expiry !== null)
        problems.push(
          `The ${this.#options.addon} needs a new CA of the site. ${expiry} Replace the Secret kube-system/trivet-site-ca, or delete it to get a new CA.`,
        );
      return await this.#sign(authority, this.current?.issuer === 'site' ? this.current : null);
    }
    problems.push(
      `The ${this.#options.addon} gets no certificate, because the CA of the site is damaged. To get a new CA: kubectl -n kube-system delete secret trivet-site-ca`,
    );
    return null;
  }

  /** Returns `before` if it is still good. */
  async #sign(authority: KeyPair, before: PortCertificate | null): Promise<PortCertificate | null> {
    const { thread, clock, isClockSet } = this.#options;
    const hosts = await this.#options.hosts();
    const facts = before && readPair(before);
    // A host that has disappeared is no reason for a new certificate, which a browser would warn of again.
    const isCovered = hosts.every((host) => before?.hosts.includes(host));
    const { sign } = planCertificate({
      wanted: { hosts, isDefault: true, issuer: 'site' },
      secret: {
        owner: 'addon',
        issuer: before?.authority ?? '',
        certificate: facts && { ...facts, hosts: isCovered ? hosts : [] },
      },
      settings: addonSettings({ addons: {} }, 'certificates'),
      siteIssuer: siteIssuer(authority),
      nowMilliseconds: clock.wallNow(),
      isClockSet: isClockSet(),
    });
    if (sign === undefined) return before;
    const pair = await thread.run('issue', authority, hosts, sign);
    return { ...withFingerprint(pair), issuer: 'site', authority: siteIssuer(authority), hosts };
  }
}

function withFingerprint(pair: KeyPair) {
  return { ...pair, fingerprint: new X509Certificate(pair.chain).fingerprint256 };
}

/** TLS also refuses short keys and damaged chains. */
function isUsable({ chain, key }: KeyPair): boolean {
  try {
    return createSecureContext({ cert: chain, key }) !== null;
  } catch {
    return false;
  }
}
