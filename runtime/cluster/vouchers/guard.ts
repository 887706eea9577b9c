/**
 * Checks the voucher of this machine, and the vouchers and charters that others show. If the configuration
 * names trusted batches, three rules apply. The machine ignores machines without a voucher, starts a cluster
 * only if it has a voucher, and joins only a cluster that shows a charter. So an attacker who knows only the
 * enrolment secret cannot take over the machines of a factory.
 */
import { X509Certificate } from 'node:crypto';
import type { Credentials } from '../../peers/trust.ts';
import { validateCertificate } from '../../peers/trust.ts';
import type { EnrolAnswer, Hello } from '../enrolment/enrolment.ts';
import type { Identity } from '../identity.ts';
import { parseVoucher, type Voucher } from './format/voucher.ts';
import {
  type Charter,
  objectToCharter,
  objectToVoucher,
  proveVoucher,
  readProof,
  type VoucherProof,
} from './proof.ts';

export interface VoucherGuardOptions {
  readonly clusterName: string;
  readonly identity: Identity;
  /** The setting `cluster.voucher`. */
  readonly voucher: string | undefined;
  /** The setting `cluster.enrolment.vouchers`. If it is empty, the enrolment secret is enough. */
  readonly keys: readonly string[];
  /** The serial number of this machine. */
  readonly serial: string | null;
}

/**
 * Maximum number of check results that are kept. Machines repeat the same greeting every second, and checking
 * a greeting is slow.
 */
const maxResults = 256;

export class VoucherGuard {
  readonly #options: VoucherGuardOptions;
  readonly #verdict = new Map<string, string | null>();
  readonly voucher: Voucher | null;
  /** null if this machine has no voucher. */
  readonly proof: VoucherProof | null;
  /** Why this machine must not start a cluster, as a full sentence; null if it is allowed to. */
  readonly objection: string | null;

  constructor(options: VoucherGuardOptions) {
    this.#options = options;
    const { clusterName, identity, voucher } = options;
    this.voucher = voucher === undefined ? null : parseVoucher(voucher);
    this.proof = this.voucher && proveVoucher(this.voucher, clusterName, identity.publicKey);
    this.objection = this.#objectToOwn();
  }

  /** Whether machines need a voucher. */
  get demands(): boolean {
    return this.#options.keys.length > 0;
  }

  #objectToOwn(): string | null {
    const { voucher, keys } = this.#options;
    if (voucher !== undefined && this.voucher?.kind !== 'device')
      return 'The voucher of this machine (cluster.voucher) is damaged: write its bundle onto the boot partition again.';
    if (keys.length === 0) return null;
    if (this.voucher === null)
      return 'This machine has no voucher (cluster.voucher), and its cluster demands one (cluster.enrolment.vouchers): give it a bundle of a batch (trivet factory batch).';
    const objection = objectToVoucher(this.voucher, this.#options);
    if (objection === null) return null;
    return `This machine cannot start a cluster, because ${objection}.`;
  }

  /** Returns why the sender of `hello` is ignored, as the end of a sentence; null if it is accepted. */
  objectTo(hello: Hello): string | null {
    if (this.#options.keys.length === 0) return null;
    const { id, clusterId, proof, charter } = hello;
    const key = JSON.stringify(clusterId === null ? [id, proof] : [clusterId, charter]);
    const known = this.#verdict.get(key);
    if (known !== undefined) return known;
    const objection = this.#decide(hello);
    const [oldest] = this.#verdict.keys();
    if (this.#verdict.size >= maxResults && oldest !== undefined) this.#verdict.delete(oldest);
    this.#verdict.set(key, objection);
    return objection;
  }

  #decide({ id, clusterId, proof, charter }: Hello): string | null {
    const { clusterName, keys } = this.#options;
    if (clusterId !== null)
      return objectToCharter(charter, { name: clusterName, id: clusterId, bundle: null }, keys);
    const voucher = proof && readProof(proof, clusterName, id);
    if (!voucher) return 'shows no voucher';
    // Do not check the voucher's serial number: the cluster does that when the machine enrols.
    const isGood = voucher.cluster === clusterName && keys.includes(voucher.batchKey);
    return isGood ? null : 'shows a voucher of another batch, which this machine does not trust';
  }

  /**
   * Whether this node may discard its data and move to the cluster `successor`. The charter of `successor`
   * must be signed with a member's voucher. A voucher that is merely valid is not enough, because it could
   * belong to a stolen machine that was never admitted. Always true if the configuration names no trusted
   * batches.
   */
  mayFollow(successor: string, charter: Charter | null, isOfMember: (voucherId: string) => boolean): boolean {
    const { clusterName, keys } = this.#options;
    if (keys.length === 0) return true;
    const cluster = { name: clusterName, id: successor, bundle: null };
    return objectToCharter(charter, cluster, keys, ({ id }) => isOfMember(id)) === null;
  }

  /**
   * Returns why a cluster's answer to this machine's enrolment cannot be trusted, as the end of a sentence;
   * null if it can be trusted.
   */
  objectToAnswer(answer: EnrolAnswer): string | null {
    const { clusterName, identity, keys } = this.#options;
    if (keys.length === 0) return null;
    const { clusterId, certificate, caCertificate, charter } = answer;
    const objection = objectToCharter(
      charter,
      { name: clusterName, id: clusterId, bundle: caCertificate },
      keys,
    );
    if (objection !== null) return objection;
    const { privateKey, id: nodeId } = identity;
    const own: Credentials = { clusterId, nodeId, privateKey, certificate, caCertificate };
    const outcome = readCertificate(certificate);
    const verdict = outcome && validateCertificate(outcome, own);
    return verdict?.kind === 'trusted' && verdict.peer.nodeId === nodeId
      ? null
      : 'gave a certificate that its own CA has not signed for this machine';
  }
}

function readCertificate(pem: string): X509Certificate | null {
  try {
    return new X509Certificate(pem);
  } catch {
    return null;
  }
}
