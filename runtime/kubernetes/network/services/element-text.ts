/** Writes changes of elements as commands for `nft`. Pure. */
import type { Family } from '../addresses.ts';
import type { ElementChanges } from './element-table.ts';
import type { Elements } from './service-elements.ts';
import { rememberingChain, table } from './service-rules.ts';

const rememberingPattern = /^goto remember-(\d+)$/;

/**
 * @param chains the session affinity times (in seconds) that already have a `rememberingChain`. This function
 * adds new times to the set.
 */
export function changesText(family: Family, { removed, added }: ElementChanges, chains: Set<number>): string {
  return [
    missingChains(family, added, chains),
    commands('delete', family, Map.groupBy(removed, setOf), (element) => keyOf(element)),
    commands('add', family, Map.groupBy(added.keys(), setOf), (element) => {
      const value = added.get(element);
      return value === '' ? keyOf(element) : `${keyOf(element)} : ${value}`;
    }),
  ].join('');
}

function missingChains(family: Family, added: Elements, chains: Set<number>): string {
  const wanted = new Set(
    [...added.values()].map((value) => Number(rememberingPattern.exec(value)?.[1] ?? 0)),
  );
  const missing = [...wanted].filter((seconds) => seconds > 0 && !chains.has(seconds));
  for (const seconds of missing) chains.add(seconds);
  return missing.map((seconds) => rememberingChain(family, seconds)).join('');
}

function commands(
  verb: string,
  family: Family,
  bySet: ReadonlyMap<string, readonly string[]>,
  write: (element: string) => string,
): string {
  return [...bySet]
    .map(
      ([set, elements]) =>
        `${verb} element ${family} ${table} ${set} { ${elements.map(write).join(', ')} }\n`,
    )
    .join('');
}

function setOf(element: string): string {
  return element.slice(0, element.indexOf(' '));
}

function keyOf(element: string): string {
  return element.slice(element.indexOf(' ') + 1);
}
