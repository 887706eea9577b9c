/**
 * Carries out the plans of all Secrets. ACME orders run one at a time, and do not delay the CA of the site.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Informer } from '../../kubernetes/client/machinery/informer.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { nextFailure, type Outcome } from './attempts.ts';
import { describeExposure, hasKeyInChain } from './exposed-key.ts';
import { provideAuthority } from './issuers.ts';
import { findMachineName, isSignedBy } from './machine-names.ts';
import { nextStep, type Step } from './next-step.ts';
import type { OrderContext } from './orders/pursue.ts';
import { authorityName, problemsRef, writeData } from './own-objects.ts';
import { type CertificateSettings, describeExpiry, planCertificate } from './plan-certificate.ts';
import { type KeyPair, pairIn, readSecret, siteIssuer } from './tls-secret.ts';
import { separatePublicHosts, type WantedSecret } from './wanted-secrets.ts';

export interface KeeperOptions extends OrderContext {
  readonly secrets: Informer;
  readonly settings: () => CertificateSettings;
  readonly isClockSet: () => boolean;
  readonly machineNames: () => readonly string[];
  /** Asks for another call of `keep`. */
  readonly wake: () => void;
}

interface Authority {
  readonly issuer: string;
  readonly pair: KeyPair;
  readonly isCa: boolean;
}

const authorityKey = keyOf({ metadata: authorityName });
/** `trivet status` shows at most this many problems. The others are only events. */
const maxProblems = 20;
/** A user who deletes a certificate has this long to create the next one, before the addon takes the name. */
const replacementMilliseconds = 300_000;

export class CertificateKeeper {
  readonly #options: KeeperOptions;
  /**
   * By the Secret's key. An outcome is forgotten when `work` changes, so that a correction is tried at once.
   */
  readonly #outcomes = new Map<string, Outcome & { readonly work: string; readonly at: number }>();
  /** When each Secret last had a certificate of a user, on the monotonic clock. */
  readonly #suppliedAt = new Map<string, number>();
  /** The resource version of the last write, by the Secret's key. */
  readonly #written = new Map<string, string>();
  #isOrdering = false;
  #reported: ReadonlySet<string> | null = null;

  constructor(options: KeeperOptions) {
    this.#options = options;
  }

  async keep(named: readonly WantedSecret[]): Promise<void> {
    const { secrets, clock, tell } = this.#options;
    const { acmeServer } = this.#options.settings();
    const factsOf = (key: string) => readSecret(secrets.lister.byKey(key));
    const all = named.flatMap((wanted) => separatePublicHosts(wanted, acmeServer, factsOf));
    const keys = new Set(all.map(({ key }) => key));
    for (const map of [this.#outcomes, this.#suppliedAt, this.#written])
      for (const key of map.keys()) if (!keys.has(key)) map.delete(key);
    const authority = secrets.lister.byKey(authorityKey) ?? (await provideAuthority(this.#options));
    const { certificate } = readSecret(authority);
    const fault = certificate?.isCa
      ? (describeExposure(authority, secrets.lister.all()) ?? describeExpiry(certificate, clock.wallNow()))
      : 'It is not a CA with its key.';
    const problems = new Set(
      fault
        ? [`TLS Secret ${authorityKey}: ${fault} Replace it, or delete it to get a new CA of the site.`]
        : [],
    );
    for (const secret of secrets.lister.all().filter(hasKeyInChain))
      problems.add(`TLS Secret ${keyOf(secret)}: It has the key of the CA. Delete it, and replace the CA.`);
    const pair = pairIn(authority);
    const signing = { issuer: siteIssuer(pair), pair, isCa: certificate?.isCa === true };
    for (const wanted of all) {
      const problem =
        wanted.key === authorityKey
          ? 'It is the CA of the site: name another Secret.'
          : await this.#keepOne(wanted, signing);
      if (problem === '') continue;
      const message = `TLS Secret ${wanted.key}: ${problem}`.replace(/\p{Cc}+/gu, ' ');
      problems.add(message);
      if (!this.#reported?.has(message))
        void tell(wanted.user, { type: 'Warning', reason: 'CertificateProblem', message });
    }
    await this.#report(problems);
  }

  /** Returns the problems in full sentences. */
  async #keepOne(wanted: WantedSecret, { issuer, pair, isCa }: Authority): Promise<string> {
    const { secrets, clock, isClockSet } = this.#options;
    const { key, hosts } = wanted;
    if (!secrets.hasReached(this.#written.get(key) ?? '0')) return '';
    const object = secrets.lister.byKey(key);
    const [settings, secret] = [this.#options.settings(), readSecret(object)];
    if (secret.owner === 'user') this.#suppliedAt.set(key, clock.now());
    const time = { nowMilliseconds: clock.wallNow(), isClockSet: isClockSet() };
    const host = findMachineName(hosts, this.#options.machineNames());
    const machineName =
      host === undefined ? undefined : { host, isSigned: isSignedBy(pairIn(object).chain, pair.chain) };
    const plan = planCertificate({ wanted, secret, settings, siteIssuer: issuer, machineName, ...time });
    const signer = isCa ? pair : null;
    const step = nextStep(this.#options, { wanted, object, secret, plan, settings, authority: signer });
    const suppliedAt = this.#suppliedAt.get(key) ?? Number.NEGATIVE_INFINITY;
    if (step && object === null && clock.now() < suppliedAt + replacementMilliseconds)
      return 'Your certificate was deleted. Create the Secret again, or Trivet fills it after five minutes.';
    const work = JSON.stringify([hosts, settings, step?.inputs]);
    if (this.#outcomes.get(key)?.work !== work) this.#outcomes.delete(key);
    const last = this.#outcomes.get(key);
    if (step && (!last || clock.now() >= last.at + last.waitMilliseconds)) await this.#take(key, work, step);
    return [wanted.problem, plan.problem, this.#outcomes.get(key)?.message].filter(Boolean).join(' ');
  }

  /** Does not wait for the ACME server. */
  async #take(key: string, work: string, step: Step): Promise<void> {
    const { clock, wake } = this.#options;
    const note = (outcome: Outcome) => this.#outcomes.set(key, { ...outcome, work, at: clock.now() });
    const fail = (error: unknown) => note(nextFailure(this.#outcomes.get(key), error));
    if ('write' in step) {
      await step.write().then(({ metadata }) => {
        this.#written.set(key, metadata.resourceVersion ?? '0');
        this.#outcomes.delete(key);
      }, fail);
    } else if (!this.#isOrdering) {
      this.#isOrdering = true;
      void step
        .askServer()
        .then(note, fail)
        .then(() => {
          this.#isOrdering = false;
          wake();
        });
    }
  }

  async #report(problems: ReadonlySet<string>): Promise<void> {
    if (isDeepStrictEqual(this.#reported, problems)) return;
    const more = problems.size - maxProblems;
    const rest =
      more > 0
        ? [
            `${more} more TLS Secrets have problems: kubectl get events -A --field-selector reason=CertificateProblem`,
          ]
        : [];
    await writeData(this.#options.client, problemsRef, {
      problems: [...[...problems].slice(0, maxProblems), ...rest].join('\n'),
    });
    this.#reported = problems;
  }
}
