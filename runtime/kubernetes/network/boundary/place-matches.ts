/** Conditions for `nft` on the cards and ranges that settings name. Pure. */
import { type Place, readPlace } from '../../../config/boundary-schema.ts';

/** @param side whether the packet comes from this place, or goes to it */
export function placeMatch(place: Place | null, side: 'from' | 'to'): string | null {
  if (place?.kind === 'card') return `${side === 'from' ? 'iifname' : 'oifname'} "${place.name}"`;
  if (place?.kind !== 'range') return null;
  return `${place.family === 4 ? 'ip' : 'ip6'} ${side === 'from' ? 'saddr' : 'daddr'} ${place.text}`;
}

export function sourceMatch(text: string): string | null {
  return placeMatch(readPlace(text), 'from');
}
