/**
 * A batch's manifest lists the batch's devices and their cluster. It is signed with the batch's key. A claim
 * is the manifest together with a voucher of the kind `claim`. With the claim, a person can make an existing
 * cluster trust the batch.
 */
import { type KeyObject, sign, verify } from 'node:crypto';
import * as z from 'zod';
import { parseBatchKey } from './batch-key.ts';
import { parseVoucher, type Voucher } from './voucher.ts';
import { voucherIdPattern } from './voucher-id.ts';

export const maxDevices = 20_000;

const deviceSchema = z.strictObject({
  id: z.string().regex(voucherIdPattern),
  name: z.string().min(1).max(63).nullable(),
  serial: z.string().min(1).max(64).nullable(),
  /** The fingerprint of the voucher's key. */
  fingerprint: z.string().regex(/^[0-9a-f]{32}$/),
});
export type BatchDevice = z.infer<typeof deviceSchema>;

const manifestSchema = z.strictObject({
  format: z.literal(1),
  batch: z.string().regex(/^[0-9a-f]{8}$/),
  /** The cluster that admits the devices. */
  cluster: z.string().min(1).max(63),
  key: z.string().length(46),
  created: z.iso.datetime(),
  devices: z.array(deviceSchema).max(maxDevices),
});
export type Manifest = z.infer<typeof manifestSchema>;

const claimSchema = z.strictObject({
  format: z.literal(1),
  /** The manifest's text, exactly as signed. */
  manifest: z.string().max(6 * 1024 * 1024),
  /** The signature in base64. */
  signature: z.base64().length(88),
  /** A voucher of the kind `claim`, with its private key. */
  voucher: z.string().max(4096),
});

/** The document that a person gives to an existing cluster, so that the cluster trusts the batch. */
export interface Claim {
  readonly manifest: Manifest;
  readonly voucher: Voucher;
}

export function encodeManifest(manifest: Manifest): string {
  return `${JSON.stringify(manifest, null, 1)}\n`;
}

/** Signs the exact bytes of the text, so that `openssl pkeyutl -verify -rawin` can check them. */
export function signManifest(text: string, batchPrivateKey: KeyObject): Buffer {
  return sign(null, Buffer.from(text), batchPrivateKey);
}

/**
 * Returns the manifest, or a clause that says what is wrong with it. The manifest itself names the key that
 * must have signed it.
 */
export function readSignedManifest(
  text: string,
  signature: Uint8Array,
): Manifest | { readonly fault: string } {
  const parsed = manifestSchema.safeParse(parseJson(text));
  if (!parsed.success) return { fault: `it is not a batch manifest: ${describe(parsed.error)}` };
  const key = parseBatchKey(parsed.data.key);
  if (key === null) return { fault: 'it names an invalid key' };
  if (signature.length !== 64 || !verify(null, Buffer.from(text), key, signature))
    return { fault: 'its signature does not match: it was changed' };
  return parsed.data;
}

export function encodeClaim(manifestText: string, signature: Uint8Array, voucherText: string): string {
  const claim = {
    format: 1,
    manifest: manifestText,
    signature: Buffer.from(signature).toString('base64'),
    voucher: voucherText,
  };
  return `${JSON.stringify(claim)}\n`;
}

/**
 * Returns the claim, or what is wrong with it. Does not check whether the batch's key can be trusted: the
 * person who gives the claim to the cluster must decide that.
 */
export function readClaim(text: string): Claim | { readonly fault: string } {
  const parsed = claimSchema.safeParse(parseJson(text));
  if (!parsed.success)
    return {
      fault: 'it is not the claim of a batch (the file claim.json that "trivet factory batch" writes)',
    };
  const manifest = readSignedManifest(parsed.data.manifest, Buffer.from(parsed.data.signature, 'base64'));
  if ('fault' in manifest) return manifest;
  const voucher = parseVoucher(parsed.data.voucher);
  const fits =
    voucher?.kind === 'claim' &&
    voucher.batchKey === manifest.key &&
    voucher.batch === manifest.batch &&
    voucher.cluster === manifest.cluster;
  return fits
    ? { manifest, voucher }
    : { fault: 'its voucher is damaged, belongs to another batch or cluster, or is not of the kind "claim"' };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function describe(error: z.ZodError): string {
  const [issue] = error.issues;
  return issue === undefined ? 'unknown' : `${issue.path.join('.') || 'the whole'}: ${issue.message}`;
}
