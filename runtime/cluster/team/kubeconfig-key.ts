/**
 * Ties the key of a kubeconfig to its operator: by the operator's signature in the request, and by a name in
 * the certificate. Public keys are SPKI in Base64.
 */
import { hash, sign, verify, type X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { generateKeyPairSync } from '../../base/host/random.ts';
import { operatorSchema } from '../../config/operators-schema.ts';

/** A longer label loses its beginning. */
const maxLabelCharacters = 60;
export const kubeconfigLabel = z
  .string()
  .max(maxLabelCharacters)
  .regex(/^[\w.:@+-]*$/);

export const kubeconfigRequest = z.object({
  publicKey: operatorSchema.shape.key,
  signature: z.string().max(256),
  /** Helps people to recognize the kubeconfig in a list. */
  label: kubeconfigLabel,
});
export type KubeconfigRequest = z.infer<typeof kubeconfigRequest>;

export interface KubeconfigClaim {
  /** The `keyId` of the operator's key. */
  readonly owner: string;
  /** From this serial on, the team's record must list the kubeconfig. */
  readonly serial: number;
}

export function keyId(publicKey: string): string {
  return hash('sha256', Buffer.from(publicKey, 'base64')).slice(0, 16);
}

/** Both private keys are PKCS #8 in PEM. */
export function createKubeconfigKey(
  operatorKey: string,
  label: string,
): { readonly privateKey: string; readonly request: KubeconfigRequest } {
  const pair = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { format: 'der', type: 'spki' },
    privateKeyEncoding: { format: 'pem', type: 'pkcs8' },
  });
  const publicKey = pair.publicKey.toString('base64');
  const signature = sign('sha256', signedBytes(publicKey), operatorKey).toString('base64');
  const shown = label.replace(/[^\w.:@+-]/g, '_').slice(-maxLabelCharacters);
  return { privateKey: pair.privateKey, request: { publicKey, signature, label: shown } };
}

export function isRequestedBy(operatorKey: string, { publicKey, signature }: KubeconfigRequest): boolean {
  const key = { key: Buffer.from(operatorKey, 'base64'), format: 'der', type: 'spki' } as const;
  return verify('sha256', signedBytes(publicKey), key, Buffer.from(signature, 'base64'));
}

/** A CertificateSigningRequest cannot ask for this name, because it begins with `trivet:`. */
export function kubeconfigUri(clusterId: string, { owner, serial }: KubeconfigClaim): string {
  return `trivet://${clusterId}/kubeconfig/${owner}/${serial}`;
}

export function readKubeconfigClaim({ subjectAltName = '' }: X509Certificate): KubeconfigClaim | null {
  const match = /(?:^|, )URI:trivet:\/\/\w+\/kubeconfig\/(\w+)\/(\d+)(?:$|, )/.exec(subjectAltName);
  return match && { owner: match[1]!, serial: Number(match[2]) };
}

function signedBytes(publicKey: string): Buffer {
  return Buffer.from(`trivet kubeconfig\n${publicKey}`);
}
