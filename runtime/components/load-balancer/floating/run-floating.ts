/** Runs the floating addresses of a component on this node. */

import type { Problem } from '../../../base/problems/problem.ts';
import { problemOf } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import { findCloud } from '../../../config/collect/clouds.ts';
import { readDmi } from '../../../config/collect/read-dmi.ts';
import type { ComponentContext } from '../../component.ts';
import { AddressKeeper, type Wanted } from './address-keeper.ts';
import { AddressLeases } from './address-leases.ts';
import { openHelperSession } from './helper-session.ts';
import { readSiteLinks, type SiteLink } from './site-links.ts';
import { type Group, timingOf } from './timing.ts';

/** Listing the interfaces costs time for each pod, so it is not done in every tick. */
const linksTicks = 8;
const stopMilliseconds = 1_000;

export function runFloating(context: ComponentContext, group: Group, wanted: () => Wanted | null) {
  const { config, store, serving, members, clock, log, signal } = context;
  const { clusterId, nodeId } = context.credentials();
  const timing = timingOf(group, config().datastore.electionMilliseconds);
  const session = openHelperSession(config().containers.helper, group, timing);
  let links: readonly SiteLink[] | null = null;
  const keeper = new AddressKeeper({
    clusterId,
    nodeId,
    timing,
    session,
    log,
    leases: new AddressLeases({ store, clock, group, nodeId, timing }),
    links: () => (links ??= readSiteLinks()),
    isServing: () => serving.obstacle === null,
    isLost: (owner) => members.known()?.some(({ id, isOnline }) => id === owner && isOnline) === false,
  });
  let ticks = 0;
  void repeat({ clock, signal, everyMilliseconds: timing.tickMilliseconds }, async () => {
    if (ticks++ % linksTicks === 0) links = null;
    // The leader's side takes the addresses, and may not hear this node's ARP, while visitors hear both.
    await keeper.tick(members.isCutOff() ? new Map() : wanted());
  });
  return {
    keeper,
    /** Call this after the signal has aborted. */
    stop: async (addresses: 'keep' | 'release') => {
      const limit = clock.after(stopMilliseconds, session.close);
      if (addresses === 'release') await keeper.tick(new Map());
      limit();
      session.close();
    },
  };
}

/** @param user the Services or the setting that the address is for */
export function unheldProblem(address: string, user: string, namespace = ''): Problem {
  return problemOf('AddressWithoutHolder', `Address ${address}`, {
    namespace,
    title: `No node holds the address ${address} of ${user}.`,
    advice: 'It must be a free address in the nodes’ network, and a node must be able to serve its ports.',
  });
}

/** Reads only the firmware's name of the machine. */
export function cloudWarnings(): readonly string[] {
  if (findCloud(readDmi('/sys/class/dmi/id')) === null) return [];
  return [
    'This machine runs in a cloud, whose network usually drops virtual IPs: allow them there, or use the nodes’ own addresses behind the cloud’s load balancer.',
  ];
}
