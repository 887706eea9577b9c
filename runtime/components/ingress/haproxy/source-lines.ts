/** Writes the lines of a frontend that enforce `loadBalancerSourceRanges`. Pure. */

import { gatewayAliasOf } from '../../../kubernetes/network/node-network.ts';
import type { Entrance } from '../routes/route.ts';
import { type Definitions, destinationTest } from './words.ts';

/**
 * `exempt` answers everybody, because an ACME server has no known address. Without such lines, a stranger's
 * connection ends before its first byte is read.
 * @param insiders the pods and machines of the cluster, which are always admitted
 */
export function sourceLines(
  entrances: readonly Entrance[],
  insiders: readonly string[],
  exempt: readonly string[],
  define: Definitions,
): readonly string[] {
  const list = (entries: readonly string[]) =>
    `-f ${define.file('list', entries.map((one) => `${one}\n`).join(''))}`;
  const separate = entrances.flatMap(({ address }) =>
    address ? [address].concat(gatewayAliasOf(address) ?? []) : [],
  );
  const strangers = entrances.flatMap(({ address, sources }) => {
    if (sources === null) return [];
    const isHere = address ? `{ ${destinationTest(address)} }` : `!{ dst ${list(separate)} }`;
    // A machine that holds an address also uses it as the source of its own connections to it.
    return `${isHere} !{ src ${list([...sources, ...insiders, ...separate])} }`;
  });
  return [
    // A connection from the previous worker has no address yet, so only the last lines check it.
    ...(exempt.length > 0
      ? []
      : strangers.map((test) => `tcp-request connection reject if { src -m found } ${test}`)),
    ...exempt,
    ...strangers.map((test) => `http-request reject if ${test}`),
  ];
}
