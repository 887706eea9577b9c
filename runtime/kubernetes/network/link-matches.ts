/**
 * Conditions for `nft` on the link of a packet. They use no sets with wildcards, because nft 1.0.6 lists
 * those in a form that it cannot load again. Pure.
 */
import { relayLink } from '../../base/cluster-network.ts';
import { type Place, readPlace } from '../../config/boundary-schema.ts';

/** Podman's bridges begin like the links of pods. */
const [pods, podman] = ['"pod*"', '"podm*"'];

export const fromPod = `iifname ${pods} iifname != ${podman} iifname != "${relayLink}"`;
export const toPod = `oifname ${pods} oifname != ${podman} oifname != "${relayLink}"`;

/**
 * Returns rules with this ending for all packets that come from no pod, and not from this node, the tunnel or
 * the relay.
 */
export function forOutside(tunnel: string, ending: string): string {
  return [`iifname != ${pods} iifname != { "lo", "${tunnel}" }`, `iifname ${podman}`]
    .map((match) => `${match} ${ending}`)
    .join('\n    ');
}

/**
 * Conditions for `nft` on the cards and ranges that settings name. Pure.
 * @param side whether the packet comes from this place, or goes to it
 */
export function placeMatch(place: Place | null, side: 'from' | 'to'): string | null {
  if (place?.kind === 'card') return `${side === 'from' ? 'iifname' : 'oifname'} "${place.name}"`;
  if (place?.kind !== 'range') return null;
  return `${place.family === 4 ? 'ip' : 'ip6'} ${side === 'from' ? 'saddr' : 'daddr'} ${place.text}`;
}

export function sourceMatch(text: string): string | null {
  return placeMatch(readPlace(text), 'from');
}
