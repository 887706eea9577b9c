/**
 * Lets a strategy use the generated type of its kind, so that the compiler checks the names of fields. Pure.
 */

import { dnsSubdomain } from '../../api/objects/name-rules.ts';
import type { Strategy } from '../handlers/served-kind.ts';

/**
 * Converts a strategy with the type of its kind to a `Strategy`. By default, names are DNS subdomains, and a
 * kind has neither generations nor a status. The cast is safe, because strategies get normalized objects (see
 * `ServedKind.normalize`), which have the type of their kind.
 */
export function kindStrategy<T>(strategy: Partial<Strategy<T>>): Strategy {
  return {
    name: dnsSubdomain,
    countsGenerations: false,
    hasStatus: false,
    ...strategy,
  } as unknown as Strategy;
}
