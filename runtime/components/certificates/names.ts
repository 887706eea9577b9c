/** The objects that the addons `certificates` and `ingress` share. Pure. */
import { hash } from 'node:crypto';

/** The ConfigMap with the answer for each token below `/.well-known/acme-challenge/`. */
export const challengesName = { namespace: 'kube-system', name: 'trivet-acme-challenges' } as const;

/** The Secret, in the namespace of an Ingress, for its entries of `tls` that name none. */
export function defaultSecretName(ingress: string): string {
  return `trivet-tls-${ingress.length > 200 ? hash('sha256', ingress) : ingress}`;
}

/**
 * The second Secret of such an Ingress, for its public hosts, if it also has hosts that ACME cannot prove.
 */
export function publicSecretName(ingress: string): string {
  return defaultSecretName(ingress).replace('trivet-', 'trivet-public-');
}

/** HTTP-01 cannot prove wildcards, and multicast DNS does not reach an ACME server. */
export function isProvable(host: string): boolean {
  return !/^\*|\.local$/.test(host);
}
