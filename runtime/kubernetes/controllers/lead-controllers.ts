/** Runs a group of controllers while this node holds the group's lease. */
import { once } from 'node:events';
import { type Clock, realClock } from '../../base/clock.ts';
import { randomFraction } from '../../base/host/random.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { trackWrites } from '../client/machinery/last-writes.ts';
import { type LeaseLock, standForLeader, type Term } from '../client/machinery/leader.ts';
import type { UrgentFirstOptions } from '../client/machinery/urgent-first.ts';
import { type ClientOptions, clientAs, masterUser, openContext } from '../client/open-context.ts';
import { createNamespaces } from './bootstrap/bootstrap.ts';
import type { Member } from './nodes/watch-nodes.ts';

export interface GroupOptions
  extends ClientOptions,
    UrgentFirstOptions,
    Pick<ControllerContext, 'log' | 'meterOf'> {
  /** The datastore lease that decides which node runs these controllers. */
  readonly lock: LeaseLock;
  /** Identifies this process, as `NAME_UUID`. A restarted node needs a new UUID. */
  readonly identity: string;
  /** The members of the cluster; null while they are unknown. */
  readonly members?: () => readonly Member[] | null;
  /** The node stands for election when this resolves. Default: at once. */
  readonly mayStand?: Promise<void>;
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** A random number from 0 to 1. */
  readonly random?: () => number;
}

interface Group {
  /** The name of the Lease object. */
  readonly name: string;
  /** Works until `context.signal` aborts. It must write only through `context` and `server`. */
  readonly lead: (context: ControllerContext, server: ClientOptions['server']) => Promise<void>;
}

export interface Controllers {
  /** Whether this node runs the controllers now. */
  readonly isLeading: () => boolean;
  /** Tells the controllers to stop, and gives up the lease, so that another node can take over at once. */
  readonly stop: () => Promise<void>;
}

export function leadControllers(options: GroupOptions, group: Group): Controllers {
  const { clock = realClock, random = randomFraction } = options;
  const stopping = new AbortController();
  const { signal } = stopping;
  let leading = false;
  const lead = async (term: Term): Promise<void> => {
    leading = true;
    const server = trackWrites(options.server, term);
    try {
      await group.lead(openContext({ ...options, server, clock, random, signal: term.signal }), server);
    } finally {
      await server.ended();
      leading = false;
    }
  };
  const election = async (): Promise<void> => {
    if (options.mayStand) await Promise.race([options.mayStand, once(signal, 'abort')]);
    // `client` bypasses the access rules: the election must work before the leader has created the roles.
    const client = clientAs(options, masterUser);
    await createNamespaces({ client, clock, log: options.log }, signal);
    const lease = { namespace: 'kube-system', name: group.name };
    await standForLeader({ ...options, client, lease, clock, random, lead, signal });
  };
  const done = election();
  return {
    isLeading: () => leading,
    stop: async () => {
      stopping.abort();
      await done;
    },
  };
}
