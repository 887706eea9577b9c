/**
 * Statements that are signed with a voucher. A `VoucherProof` says that a node wants to enrol with the
 * voucher. A `Charter` says that a cluster is the right one for the machines of a batch. The checks are pure,
 * and can be called with any input from strangers.
 */
import { createHash, createPublicKey, sign, verify } from 'node:crypto';
import * as z from 'zod';
import { generateKeyPairSync } from '../../base/host/random.ts';
import { caHashOf } from '../../peers/token.ts';
import { nodeIdOf, splitBundle } from '../../peers/trust.ts';
import {
  exactBase64,
  fingerprintOfKey,
  privateKeyOf,
  publicKeyOf,
  rawPublicKey,
  seedOf,
} from './format/batch-key.ts';
import {
  isStatementSigned,
  type PublicVoucher,
  parsePublicVoucher,
  signStatement,
  type Voucher,
} from './format/voucher.ts';

/**
 * Maximum number of signatures in a charter. It limits how many batches a cluster can claim, because each
 * claim adds a signature. A longer charter would not fit into a greeting.
 */
export const maxSignatures = 16;

const shownVoucher = z.string().max(2_400);
const signature = z.string().max(86);

export const proofSchema = z.object({
  /** The node's public key, not the voucher's: SPKI in PEM. */
  publicKey: z.string().max(1_024),
  voucher: shownVoucher,
  signature,
});
/** A proof is valid for one node only: other nodes that see it cannot use it. */
export type VoucherProof = z.infer<typeof proofSchema>;

export const charterSchema = z.object({
  /** A public key that the cluster uses only for its charter: 32 bytes in base64url. */
  key: z.string().max(43),
  /** Signatures by vouchers, over the cluster's name, the cluster's id, and `key`. */
  signatures: z.array(z.object({ voucher: shownVoucher, signature })).max(maxSignatures),
  /** The hashes of the cluster's CAs (peers/token.ts), each signed by `key`. */
  authorities: z.array(z.object({ hash: z.string().max(32), signature })).max(2),
});
/** Proves to the machines of a batch that a cluster is theirs. It is not secret. */
export type Charter = z.infer<typeof charterSchema>;

export const ownCharterSchema = z.object({
  charter: charterSchema,
  /** The private key of the charter: 32 bytes in base64url. */
  privateKey: z.string().length(43),
});
/**
 * The charter with its private key. The cluster needs this key to sign the hash of its next CA. Voters store
 * the key in sealed form.
 */
export type OwnCharter = z.infer<typeof ownCharterSchema>;

/** @param publicKey the node's public key, SPKI in PEM */
export function proveVoucher(voucher: Voucher, clusterName: string, publicKey: string): VoucherProof {
  const signed = signStatement(voucher, enrolStatement(clusterName, publicKey));
  return { publicKey, voucher: voucher.text, signature: signed };
}

/** Returns the voucher that a node shows; null if the proof is invalid, or belongs to another node. */
export function readProof(proof: VoucherProof, clusterName: string, nodeId: string): PublicVoucher | null {
  const voucher = parsePublicVoucher(proof.voucher);
  if (voucher?.kind !== 'device') return null;
  try {
    const isOwn = nodeIdOf(proof.publicKey) === nodeId;
    const statement = enrolStatement(clusterName, proof.publicKey);
    return isOwn && isStatementSigned(voucher, statement, proof.signature) ? voucher : null;
  } catch {
    return null;
  }
}

/**
 * Returns why a voucher is not valid for this cluster and machine, as a clause without a full stop; null if
 * it is valid.
 */
export function objectToVoucher(
  voucher: Pick<PublicVoucher, 'id' | 'batchKey' | 'cluster' | 'serial'>,
  here: { readonly clusterName: string; readonly keys: readonly string[]; readonly serial: string | null },
): string | null {
  const { id, batchKey, cluster, serial } = voucher;
  if (cluster !== here.clusterName)
    return `the voucher ${id} of this machine is for the cluster "${cluster}", and this cluster is "${here.clusterName}"`;
  if (!here.keys.includes(batchKey))
    return `the voucher ${id} of this machine belongs to another batch (key ${fingerprintOfKey(batchKey)}), which is not trusted here (cluster.enrolment.vouchers, trivet vouchers claim)`;
  if (serial !== null && serial !== here.serial)
    return `the voucher ${id} is for the machine with the serial number ${serial}, and this machine has ${here.serial ?? 'none'}`;
  return null;
}

export interface CharteredCluster {
  readonly name: string;
  readonly id: string;
  /** The CAs in PEM, one or two. */
  readonly bundle: string;
}

/** Creates a charter without signatures of vouchers. */
export function createCharter(cluster: CharteredCluster): OwnCharter {
  const { privateKey } = generateKeyPairSync('ed25519');
  const key = rawPublicKey(privateKey).toString('base64url');
  const seed = seedOf(privateKey).toString('base64url');
  return {
    charter: signAuthorities({ key, signatures: [], authorities: [] }, seed, cluster),
    privateKey: seed,
  };
}

/** Adds a signature by a voucher: either the founder's voucher, or the voucher of a claimed batch. */
export function signCharter(
  charter: Charter,
  voucher: Voucher,
  cluster: Pick<CharteredCluster, 'name' | 'id'>,
): Charter {
  const signed = signStatement(voucher, charterStatement(cluster, charter.key));
  const others = charter.signatures.filter((each) => each.voucher !== voucher.text);
  return { ...charter, signatures: [...others, { voucher: voucher.text, signature: signed }] };
}

/**
 * Returns the charter with signatures for the CAs in `cluster.bundle`. They replace the signatures for
 * earlier CAs.
 */
export function signAuthorities(charter: Charter, privateKey: string, cluster: CharteredCluster): Charter {
  const key = privateKeyOf(Buffer.from(privateKey, 'base64url'));
  const authorities = splitBundle(cluster.bundle).map((pem) => {
    const hash = caHashOf(pem);
    return { hash, signature: sign(null, authorityBytes(cluster, hash), key).toString('base64url') };
  });
  return { ...charter, authorities };
}

/**
 * Checks that a cluster is the right one for the machines of a trusted batch. A voucher of the batch must
 * have signed the charter's key, and that key must have signed every CA of `bundle`.
 * @param cluster `cluster.bundle` has the CAs in PEM, or is null if the cluster has not shown its CAs yet
 * @param isAccepted whether the signature of a voucher is accepted
 * @returns why the check failed, as the end of a sentence; null if it succeeded
 */
export function objectToCharter(
  charter: Charter | null,
  cluster: { readonly name: string; readonly id: string; readonly bundle: string | null },
  keys: readonly string[],
  isAccepted: (voucher: PublicVoucher) => boolean = () => true,
): string | null {
  if (charter === null) return unsigned;
  try {
    const signers = charter.signatures.flatMap((each) => {
      const voucher = parsePublicVoucher(each.voucher);
      const isSigned =
        voucher !== null &&
        voucher.cluster === cluster.name &&
        isStatementSigned(voucher, charterStatement(cluster, charter.key), each.signature);
      return isSigned && isAccepted(voucher) ? [voucher] : [];
    });
    const [first] = signers;
    if (first === undefined) return unsigned;
    if (!signers.some(({ batchKey }) => keys.includes(batchKey)))
      return `was started by a machine of another batch (key ${fingerprintOfKey(first.batchKey)}), which this machine does not trust (cluster.enrolment.vouchers)`;
    const signed = signedAuthorities(charter, cluster);
    return splitBundle(cluster.bundle ?? '').every((pem) => signed.has(caHashOf(pem)))
      ? null
      : 'shows a CA that its charter does not name';
  } catch {
    return 'shows a damaged charter';
  }
}

const unsigned = 'does not show that a machine with a voucher started it';

function signedAuthorities(
  { key, authorities }: Charter,
  cluster: { readonly name: string; readonly id: string },
): Set<string> {
  const publicKey = publicKeyOf(exactBase64(key, 32) ?? Buffer.alloc(0));
  const isSigned = (hash: string, text: string): boolean => {
    const bytes = exactBase64(text, 64);
    return bytes !== null && verify(null, authorityBytes(cluster, hash), publicKey, bytes);
  };
  return new Set(authorities.filter((each) => isSigned(each.hash, each.signature)).map(({ hash }) => hash));
}

function enrolStatement(clusterName: string, publicKey: string): readonly string[] {
  const der = createPublicKey(publicKey).export({ format: 'der', type: 'spki' });
  return ['enrol', clusterName, createHash('sha256').update(der).digest('hex')];
}

function charterStatement(
  { name, id }: { readonly name: string; readonly id: string },
  key: string,
): readonly string[] {
  return ['charter', name, id, key];
}

function authorityBytes({ name, id }: { readonly name: string; readonly id: string }, hash: string): Buffer {
  return Buffer.from(JSON.stringify(['trivet charter v1', name, id, hash]));
}
