/**
 * Discovery by names: hosts with A and AAAA entries, and the SRV entries of a domain. The names are looked up
 * again and again, because their entries change. A failed look-up is logged again only if its reason has
 * changed.
 */

import { realClock } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import { repeat, Trigger } from '../../base/repeat.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import type { Hint, HintSource } from './hints.ts';
import type { LookupAnswer, NameLookup } from './name-lookup.ts';

const eagerMilliseconds = 5_000;
const calmMilliseconds = 60_000;

export interface NamesOptions {
  /** The hosts, each with the port to try. */
  readonly hosts: readonly Endpoint[];
  /** The domain whose SRV entries `_trivet._tcp` name hosts and ports. */
  readonly domain: string | undefined;
  readonly lookup: NameLookup;
  readonly log: Log;
}

export function startNames(
  { hosts, domain, lookup, log }: NamesOptions,
  onHint: (hint: Hint) => void,
): HintSource {
  const service = domain === undefined ? null : `_trivet._tcp.${domain}`;
  /** The names that cannot be looked up, with the reasons. */
  const failures = new Map<string, string>();
  const closed = new AbortController();
  const hurry = new Trigger();
  let [isEager, isInRound] = [true, false];

  const noting = <Value>(name: string, answer: LookupAnswer<Value>): readonly Value[] => {
    if (closed.signal.aborted) return [];
    if (answer.kind === 'found') {
      if (failures.delete(name)) log.info({ name }, 'discovery: the name can be looked up again');
      return answer.values;
    }
    const { reason } = answer;
    if (failures.get(name) !== reason)
      log.warn({ name, reason }, 'discovery: a name cannot be looked up; it is tried again');
    failures.set(name, reason);
    return [];
  };
  const lookUp = async (name: string, endpoints: readonly Endpoint[]): Promise<void> => {
    for (const host of noting(name, await lookup.addresses(name)))
      for (const { port } of endpoints) onHint({ id: null, endpoint: { host, port }, origin: 'lookedUp' });
  };
  void repeat({ clock: realClock, signal: closed.signal, watches: [hurry] }, async () => {
    isInRound = true;
    const targets = service === null ? [] : noting(service, await lookup.services(service));
    const names = Map.groupBy([...hosts, ...targets], ({ host }) => host);
    await Promise.all([...names].map(([name, of]) => lookUp(name, of)));
    // Forget failures of hosts that no SRV entry names any more.
    for (const name of failures.keys()) if (name !== service && !names.has(name)) failures.delete(name);
    isInRound = false;
    return isEager ? eagerMilliseconds : calmMilliseconds;
  });
  return {
    setEager: (eager) => {
      if (eager && !isEager && !isInRound) hurry.fire();
      isEager = eager;
    },
    problems: () => [...failures].map(([name, reason]) => `${name} cannot be looked up: ${reason}.`),
    close: () => {
      closed.abort();
      lookup.cancel();
    },
  };
}
