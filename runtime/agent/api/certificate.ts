/**
 * The certificate of this node's Kubernetes API. The cluster's CA signs it for the node's own key. It
 * contains all names and addresses that clients may use, and is replaced when these change. Until this
 * certificate exists, the API uses the node's member certificate, which is valid only for the names and
 * addresses that all nodes share (`api-names.ts`).
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import path from 'node:path';
import { realClock } from '../../base/clock.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { readFileSync } from '../../base/host/files.ts';
import type { Log } from '../../base/logging/log.ts';
import { repeat, Trigger } from '../../base/repeat.ts';
import { apiAddresses } from '../../cluster/certificates/api-names.ts';
import { endOf } from '../../cluster/certificates/authority-end.ts';
import type { createServingRequest } from '../../cluster/certificates/certificates.ts';
import type { ServerCertificate } from '../../kubernetes/apiserver/http/listener.ts';
import { type CertificateSigner, SigningRefused } from '../../kubernetes/controllers/certificates/signer.ts';
import { type Credentials, isIssuedBy, nodeIdOf, splitBundle } from '../../peers/trust.ts';

export interface OwnNames {
  readonly names: readonly string[];
  readonly addresses: readonly string[];
}

export interface ApiCertificateOptions {
  readonly dataDirectory: string;
  /** Returns the current names and addresses of this machine. */
  readonly own: () => OwnNames;
  readonly sign: CertificateSigner;
  readonly createRequest: typeof createServingRequest;
  readonly log: Log;
  /** Called with the new certificate when it has replaced the old one. */
  readonly onChange: (certificate: ServerCertificate) => void;
}

const lookMilliseconds = 5_000;
/**
 * The pause after the leader has refused to sign. A refusal means that the leader's version does not support
 * such certificates.
 */
const refusedMilliseconds = 60_000;
/**
 * `CertificateSigner` requires this duration, but ignores it here: the certificate of an API server has fixed
 * dates.
 */
const validSeconds = 365 * 24 * 3600;
const usages = ['digital signature', 'server auth'];
/**
 * The certificate gets at most this many addresses. The signing request must stay small, and virtual networks
 * can give a machine hundreds of addresses.
 */
const maxAddresses = 200;
const fileName = 'api-server.crt';
const loopback = ['127.0.0.1', '::1'];

export class ApiCertificate {
  readonly #options: ApiCertificateOptions;
  readonly #file: string;
  #credentials: Credentials | null = null;
  /** The certificate in PEM; null if there is none. */
  #serving: string | null;
  readonly #renewed = new Trigger();
  readonly #closed = new AbortController();
  #wasRefused = false;
  #isSignedSinceStart = false;
  /** The inputs of the last successful check, so that the same signature is not verified again and again. */
  #checked = '';

  constructor(options: ApiCertificateOptions) {
    this.#options = options;
    this.#file = path.join(options.dataDirectory, fileName);
    this.#serving = readServingCertificate(options.dataDirectory);
  }

  /**
   * Uses these credentials of the node from now on.
   * @returns the certificate to serve with
   */
  use(credentials: Credentials): ServerCertificate {
    const isFirst = this.#credentials === null;
    this.#credentials = credentials;
    if (isFirst) this.#keepLooking();
    else this.#renewed.fire();
    return this.#current(credentials);
  }

  close(): void {
    this.#closed.abort();
  }

  #current(credentials: Credentials): ServerCertificate {
    const { privateKey, certificate, caCertificate } = credentials;
    const fits = this.#serving !== null && isUsable(this.#serving, credentials);
    return { privateKey, certificate: fits ? (this.#serving as string) : certificate, caCertificate };
  }

  #keepLooking(): void {
    const loop = { clock: realClock, signal: this.#closed.signal, watches: [this.#renewed] };
    void repeat({ ...loop, everyMilliseconds: lookMilliseconds }, () =>
      this.#look().catch((error: unknown) => {
        if (!(error instanceof SigningRefused)) return lookMilliseconds;
        if (!this.#wasRefused) this.#options.log.warn(refusalText(error.message));
        this.#wasRefused = true;
        return refusedMilliseconds;
      }),
    );
  }

  async #look(): Promise<void> {
    const { own, sign, createRequest, log, onChange } = this.#options;
    const credentials = this.#credentials as Credentials;
    const wanted = wantedNames(own());
    const inputs = JSON.stringify([this.#serving, credentials.caCertificate, credentials.nodeId, wanted]);
    if (
      inputs === this.#checked ||
      (this.#serving !== null &&
        isUpToDate(this.#serving, credentials, wanted) &&
        !this.#endsEarly(this.#serving))
    ) {
      this.#checked = inputs;
      return;
    }
    const request = await createRequest(credentials.privateKey, wanted);
    const signed = await sign({ request, usages, validSeconds });
    if (this.#closed.signal.aborted) return;
    this.#serving = signed;
    this.#isSignedSinceStart = true;
    onChange(this.#current(this.#credentials as Credentials));
    log.info({ addresses: wanted.addresses }, 'the Kubernetes API has a certificate for these addresses');
    try {
      writeFileDurably(this.#file, signed);
    } catch (error) {
      // Use the certificate anyway. After a restart, the agent requests a new one.
      log.warn({ reason: String(error) }, 'the certificate of the Kubernetes API could not be stored');
    }
  }

  /**
   * A stored certificate can end before its CA. Each start of the agent asks only once for a longer one, so
   * that it never asks in a loop.
   */
  #endsEarly(serving: string): boolean {
    const { caCertificate } = this.#credentials as Credentials;
    return !this.#isSignedSinceStart && endOf(serving) < endOf(caCertificate);
  }
}

function refusalText(reason: string): string {
  return `The leader refused to sign a certificate with this machine's addresses for the Kubernetes API: ${reason}. Until it does, clients of this machine must set tls-server-name.`;
}

/** Returns the names and addresses that the certificate must have, with IPv6 zones and duplicates removed. */
function wantedNames({ names, addresses }: OwnNames): OwnNames {
  const plain = addresses.map((address) => address.split('%')[0] as string).filter((one) => isIP(one) !== 0);
  return {
    names: [...new Set(names.map((name) => name.toLowerCase()).filter(isHostName))].sort(),
    addresses: [...new Set([...loopback, ...plain])].slice(0, maxAddresses).sort(),
  };
}

function isHostName(name: string): boolean {
  return /^(?!-)[a-z0-9-]{1,63}(?:\.[a-z0-9-]{1,63})*$/.test(name) && isIP(name) === 0;
}

/** Whether the certificate is for this node's key and was issued by a CA of the cluster. */
function isUsable(pem: string, { caCertificate, nodeId }: Credentials): boolean {
  const certificate = new X509Certificate(pem);
  const authorities = splitBundle(caCertificate).map((ca) => new X509Certificate(ca));
  return nodeIdOf(certificate.publicKey) === nodeId && authorities.some((ca) => isIssuedBy(certificate, ca));
}

/**
 * Whether the certificate is usable, is from the newest CA, and has the wanted names and addresses. It must
 * have no other addresses except `apiAddresses`, which all nodes share.
 */
function isUpToDate(pem: string, credentials: Credentials, wanted: OwnNames): boolean {
  const [newest = ''] = splitBundle(credentials.caCertificate);
  if (!isUsable(pem, { ...credentials, caCertificate: newest })) return false;
  const certificate = new X509Certificate(pem);
  const named = (certificate.subjectAltName ?? '').split(', ').filter((one) => one.startsWith('IP Address:'));
  return (
    named.length === new Set([...wanted.addresses, ...apiAddresses]).size &&
    wanted.addresses.every((address) => certificate.checkIP(address) !== undefined) &&
    wanted.names.every((name) => certificate.checkHost(name) !== undefined)
  );
}

export function readServingCertificate(dataDirectory: string): string | null {
  try {
    const text = readFileSync(path.join(dataDirectory, fileName), 'utf8');
    // Throws if the file is not a certificate.
    new X509Certificate(text).checkHost('kubernetes');
    return text;
  } catch {
    return null;
  }
}
