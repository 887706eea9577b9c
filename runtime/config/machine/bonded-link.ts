/** Relates the entries of `network.interfaces` to bonds. Pure. */
import type { Bond, Network } from './network-schema.ts';

/**
 * Whether a bond has taken this card. The card's own entry then serves only after a rollback to a version
 * without bonds, so it may repeat the bond's address.
 */
export function isBonded({ name, mac }: Network['interfaces'][number], bonds: readonly Bond[]): boolean {
  return bonds.some(({ links }) => links.some((link) => link.toLowerCase() === (name ?? mac?.toLowerCase())));
}
