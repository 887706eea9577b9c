/** Reads whether this machine's administrator has left IPv6 switched on. The network plugin does the same. */
import { readTextIfPresent } from './files/durable.ts';

export function hasIPv6(): boolean {
  return ['lo', 'default'].every(
    (link) => readTextIfPresent(`/proc/sys/net/ipv6/conf/${link}/disable_ipv6`)?.trim() === '0',
  );
}
