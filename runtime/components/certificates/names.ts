/** The objects that the addons `certificates` and `ingress` share. Pure. */
import { hash } from 'node:crypto';

/** The ConfigMap with the answer for each token below `/.well-known/acme-challenge/`. */
export const challengesName = { namespace: 'kube-system', name: 'trivet-acme-challenges' } as const;

/** The Secret, in the namespace of an Ingress, for its entries of `tls` that name none. */
export function defaultSecretName(ingress: string): string {
  return `trivet-tls-${ingress.length > 200 ? hash('sha256', ingress) : ingress}`;
}
