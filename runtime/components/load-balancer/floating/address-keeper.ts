/** Carries out the decisions about this node's floating addresses, through the helper and the datastore. */
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { AddressChecks, type Verdict } from './address-checks.ts';
import type { AddressLeases } from './address-leases.ts';
import { claimantOf, writeClaim } from './claim.ts';
import { decide, initialState, type Lease, type State } from './decide.ts';
import type { HelperSession, Order, Reports } from './helper-session.ts';
import { Occupancy } from './occupancy.ts';
import { place, type SiteLink } from './site-links.ts';
import type { Timing } from './timing.ts';

/** The floating addresses, and whether this node can serve each. */
export type Wanted = ReadonlyMap<string, boolean>;

export interface KeeperOptions {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly timing: Timing;
  readonly leases: AddressLeases;
  readonly session: HelperSession;
  readonly links: () => readonly SiteLink[];
  /** False while requests to the datastore are useless. */
  readonly isServing: () => boolean;
  readonly isLost: (nodeId: string) => boolean;
  readonly log: Pick<Log, 'info'>;
}

interface Followed {
  state: State;
  readonly occupancy: Occupancy;
  /** Ticks in which another node had the lease, but was not heard. */
  unheardTicks: number;
}

export class AddressKeeper {
  readonly #options: KeeperOptions;
  readonly #followed = new Map<string, Followed>();
  readonly #checks: AddressChecks;
  #reports: Reports = {};
  #failure: string | null = null;
  /** True at first, because the helper may have addresses from the agent's last run. */
  #hasOrdered = true;

  constructor(options: KeeperOptions) {
    this.#options = options;
    this.#checks = new AddressChecks(options.timing);
  }

  /** @param wanted null while it is unknown; the helper then keeps what it has */
  async tick(wanted: Wanted | null): Promise<void> {
    const { leases, isServing } = this.#options;
    if (wanted !== null) {
      if (wanted.size > 0 || leases.owned().length > 0) leases.tick(isServing());
      for (const address of this.#followed.keys()) if (!wanted.has(address)) this.#followed.delete(address);
      for (const address of leases.owned())
        if (!wanted.has(address) && leases.hasQuorum) void leases.change(address, 'release');
      const checked = this.#checks.toProbe().filter((address) => !wanted.has(address));
      await this.#exchange([
        ...[...wanted].flatMap(([address, canServe]) => this.#decide(address, canServe)),
        ...checked.flatMap((address) => this.#probe(address)),
      ]);
    }
    this.#checks.tick(this.#reports);
  }

  /** Whether a Service can get this address. */
  check(address: string): Verdict {
    const placement = place(address, this.#options.links());
    return placement.kind === 'link' ? this.#checks.verdict(address) : placement;
  }

  held(): readonly string[] {
    return Object.entries(this.#reports).flatMap(([address, { isHeld }]) => (isHeld ? address : []));
  }

  /** The wanted addresses that no node holds: nobody announces them, and no running node has their lease. */
  unheld(): readonly string[] {
    const { leases, timing } = this.#options;
    if (!leases.hasQuorum) return [];
    return [...this.#followed].flatMap(([address, { state }]) => {
      const isElsewhere =
        state.unannouncedTicks <= 2 * timing.lateTicks || this.#leaseOf(address)?.owner === 'other';
      return isElsewhere || this.#reports[address]?.isHeld ? [] : address;
    });
  }

  warnings(): readonly string[] {
    const { links, timing } = this.#options;
    if (this.#failure !== null && this.#followed.size > 0)
      return [`Virtual IPs need the helper, which fails (${this.#failure}): see trivet services.`];
    return [...this.#followed].flatMap(([address, { occupancy, unheardTicks }]) => {
      const placement = place(address, links());
      if (placement.kind !== 'link') return placement.problem;
      const isUnheard = unheardTicks * timing.tickMilliseconds > 2_000 * timing.leaseSeconds;
      const unheard = `The holder of ${address} is not heard on ${placement.link}. The network may drop foreign addresses, as clouds and some Wi-Fi do: allow the address there, or use the nodes’ own addresses.`;
      return occupancy.problem(address) ?? (isUnheard ? unheard : []);
    });
  }

  #decide(address: string, canServe: boolean): readonly Order[] {
    const { clusterId, nodeId, leases, links, timing } = this.#options;
    const followed = this.#followed.get(address) ?? {
      state: initialState,
      occupancy: new Occupancy(timing),
      unheardTicks: 0,
    };
    this.#followed.set(address, followed);
    const placement = place(address, links());
    const observed = {
      claimant: claimantOf(clusterId, nodeId, address),
      canServe: canServe && placement.kind === 'link' && this.#failure === null,
      report: this.#reports[address] ?? null,
      hasQuorum: leases.hasQuorum,
      lease: this.#leaseOf(address),
    };
    const { state, action, claim, lease } = decide(followed.state, observed, timing);
    const isUnheard = observed.hasQuorum && observed.lease?.owner === 'other' && state.quietTicks > 0;
    followed.state = state;
    followed.unheardTicks = isUnheard ? followed.unheardTicks + 1 : 0;
    if (observed.report !== null) followed.occupancy.hear(observed.report);
    if (lease !== null) void leases.change(address, lease);
    return placement.kind === 'link' ? [{ address, link: placement.link, action, claim }] : [];
  }

  #leaseOf(address: string): Lease | null {
    const { leases, nodeId, isLost } = this.#options;
    const stored = leases.get(address);
    if (stored === undefined) return null;
    const other = isLost(stored.nodeId) ? 'lost' : 'other';
    return { revision: stored.revision, owner: stored.nodeId === nodeId ? 'self' : other };
  }

  #probe(address: string): readonly Order[] {
    const { clusterId, nodeId, links } = this.#options;
    const placement = place(address, links());
    const claim = writeClaim(claimantOf(clusterId, nodeId, address), 0, false);
    return placement.kind === 'link' ? [{ address, link: placement.link, action: 'probe', claim }] : [];
  }

  async #exchange(orders: readonly Order[]): Promise<void> {
    const { session, log } = this.#options;
    if (orders.length === 0 && !this.#hasOrdered) return;
    this.#hasOrdered = orders.length > 0;
    const before = new Set(this.held());
    try {
      this.#reports = await session.exchange(orders);
      this.#failure = null;
    } catch (error) {
      this.#reports = {};
      this.#failure = messageOf(error);
    }
    for (const address of this.held())
      if (!before.delete(address)) log.info({ address }, 'this node holds a virtual IP');
    for (const address of before) log.info({ address }, 'this node has given up a virtual IP');
  }
}
