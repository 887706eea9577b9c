/**
 * Keeps the kernel's rules and elements for one address family. The first write contains everything. Later
 * writes contain only changes.
 */
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import type { Family } from '../addresses.ts';
import type { Viewpoint } from './choose-endpoints.ts';
import { type ElementChanges, ElementTable } from './element-table.ts';
import { type Elements, serviceElements } from './service-elements.ts';
import { deletion, rememberingChain, type ServiceFacts, serviceRules, table } from './service-rules.ts';
import { type Frontends, frontendsOf, planCleanup, type UdpRoute, udpRoutesOf } from './udp-routes.ts';

const rememberingPattern = /^goto remember-(\d+)$/;

export function openServiceTable(facts: ServiceFacts) {
  const { family } = facts;
  const elements = new ElementTable();
  const udpRoutes = new Map<string, readonly UdpRoute[]>();
  let cleaned: Frontends = new Map();
  let isWritten = false;
  let chains = new Set<number>();
  const writeAll = async (run: (text: string) => Promise<void>): Promise<void> => {
    chains = new Set();
    // Another program may have removed the rules for a while. No connection is known to be correct then.
    cleaned = new Map([...cleaned.keys()].map((frontend) => [frontend, new Set(['unknown'])]));
    const all = changesText(family, { removed: [], added: elements.takeAll() }, chains);
    const text = `${serviceRules(facts)}${all}`;
    // Keep the table if possible, because it remembers the endpoints of clients. If another version of Trivet
    // has declared the table differently, `nft` fails. Then delete the table first.
    await run(text).catch(() => run(`${deletion(family)}${text}`));
  };
  const put = (owner: string, wanted: Elements): void => {
    elements.put(owner, wanted);
    const routes = udpRoutesOf(wanted);
    if (routes.length === 0) udpRoutes.delete(owner);
    else udpRoutes.set(owner, routes);
  };
  return {
    /**
     * Replaces all elements of an owner: a Service, or another source of elements such as the list of nodes.
     */
    put,
    /** @param service null if it was deleted */
    putService: (key: string, service: Service | null, slices: readonly EndpointSlice[], view: Viewpoint) =>
      put(key, service === null ? new Map() : serviceElements(service, slices, family, view)),
    /**
     * Calls `forget` with the UDP frontends whose connections may be stale. The first call lists all of
     * them, because senders may have begun before the rules existed. If `forget` rejects, the next call
     * repeats them.
     */
    forgetStale: async (nodeAddresses: readonly string[], forget: (input: string) => Promise<void>) => {
      const frontends = frontendsOf([...udpRoutes.values()].flat(), nodeAddresses);
      const input = planCleanup(cleaned, frontends);
      if (input !== '') await forget(input);
      cleaned = frontends;
    },
    /** Makes the next `write` write everything. */
    forget: () => {
      isWritten = false;
    },
    /** Brings the kernel up to date. After a failure, the next call writes everything. */
    write: async (run: (text: string) => Promise<void>) => {
      const isFirst = !isWritten;
      isWritten = true;
      try {
        if (isFirst) return await writeAll(run);
        const text = changesText(family, elements.takeChanges(), chains);
        if (text !== '') await run(text);
      } catch (error) {
        isWritten = false;
        throw error;
      }
    },
  };
}

/**
 * Writes changes of elements as commands for `nft`. Pure.
 * @param chains the session affinity times (in seconds) that already have a `rememberingChain`. This function
 * adds new times to the set.
 */
function changesText(family: Family, { removed, added }: ElementChanges, chains: Set<number>): string {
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
