/**
 * Resolves names to addresses as the system does: by /etc/hosts, then by DNS. It does not call getaddrinfo,
 * because that function blocks a thread of the process until it answers, and cannot be cancelled.
 */

import { isIP } from 'node:net';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { Resolver } from '../../base/host/names.ts';

export type LookupAnswer<Value> =
  | { readonly kind: 'found'; readonly values: readonly Value[] }
  /** `reason` completes a sentence after a colon, such as "no such name". */
  | { readonly kind: 'failed'; readonly reason: string };

/** The host and port of a service (RFC 2782). */
export interface ServiceTarget {
  readonly host: string;
  readonly port: number;
}

export interface NameLookup {
  addresses(host: string): Promise<LookupAnswer<string>>;
  /** Returns the endpoints of a service in the order in which they should be tried. */
  services(name: string): Promise<LookupAnswer<ServiceTarget>>;
  /** Cancels the running lookups, which then answer with a failure. */
  cancel(): void;
}

/** The time to wait for an answer. Each name server is asked twice. */
const timeoutMilliseconds = 2_000;
const tries = 2;
/** Maximum number of values that are taken from an answer. Further ones are ignored. */
const maxValues = 32;
const hostsFile = '/etc/hosts';

const reasons: Readonly<Record<string, string>> = {
  ENOTFOUND: 'no such name',
  ENODATA: 'the name has no such entry',
  ETIMEOUT: 'no name server answered in time',
  ECONNREFUSED: 'no name server can be reached',
  ESERVFAIL: 'the name server failed',
  EREFUSED: 'the name server refused to answer',
  EBADNAME: 'this is not a name',
  ECANCELLED: 'the lookup was ended',
};

/**
 * @param servers Default: those of /etc/resolv.conf. That file is read for each lookup, because it changes
 *   when the machine gets an address.
 */
export function systemLookup(servers?: readonly string[]): NameLookup {
  const running = new Set<Resolver>();
  const ask = async <Value>(work: (resolver: Resolver) => Promise<Value>): Promise<Value> => {
    const resolver = new Resolver({ timeout: timeoutMilliseconds, tries });
    if (servers !== undefined) resolver.setServers(servers);
    running.add(resolver);
    try {
      return await work(resolver);
    } finally {
      running.delete(resolver);
    }
  };
  return {
    addresses: async (host) => {
      const named = addressesInHosts(readOrEmpty(hostsFile), host);
      if (named.length > 0) return { kind: 'found', values: named };
      return ask(async (resolver) =>
        joinAnswers(await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])),
      );
    },
    services: (name) =>
      ask(async (resolver) => {
        const [outcome] = await Promise.allSettled([resolver.resolveSrv(name)]);
        return outcome.status === 'fulfilled' ? orderServices(outcome.value) : failed(outcome.reason);
      }),
    cancel: () => {
      for (const resolver of running) resolver.cancel();
    },
  };
}

function joinAnswers(outcomes: readonly PromiseSettledResult<string[]>[]): LookupAnswer<string> {
  const values = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : []));
  if (values.length > 0) return { kind: 'found', values: values.slice(0, maxValues) };
  const failures = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason] : []));
  // If one lookup (IPv4 or IPv6) found no entry and the other failed, report the failure, because the failed
  // lookup might have found an entry.
  return failed(failures.find((failure) => failure?.code !== 'ENODATA') ?? failures[0]);
}

/**
 * Sorts by the lowest priority, then by the highest weight. RFC 2782 asks for a random choice by weight. That
 * is not needed here, because all endpoints are tried eventually.
 */
export function orderServices(
  records: readonly {
    readonly name: string;
    readonly port: number;
    readonly priority: number;
    readonly weight: number;
  }[],
): LookupAnswer<ServiceTarget> {
  const values = records
    // "." means that the domain does not have the service.
    .filter(({ name, port }) => name !== '' && name !== '.' && port > 0)
    .toSorted((a, b) => a.priority - b.priority || b.weight - a.weight)
    .slice(0, maxValues)
    .map(({ name, port }) => ({ host: name, port }));
  if (values.length === 0)
    return { kind: 'failed', reason: 'the domain says that it does not have the service' };
  return { kind: 'found', values };
}

function failed(error: unknown): { readonly kind: 'failed'; readonly reason: string } {
  const code = (error as { code?: string } | undefined)?.code ?? String(error);
  return { kind: 'failed', reason: reasons[code] ?? code };
}

/** Returns the addresses of a name in a hosts file (hosts(5)). */
export function addressesInHosts(text: string, host: string): string[] {
  const wanted = host.toLowerCase().replace(/\.$/, '');
  return text.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
    return isIP(address) !== 0 && names.some((name) => name.toLowerCase() === wanted) ? [address] : [];
  });
}
