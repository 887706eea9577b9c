/** Keeps the kernel's rules in step with the setting `cluster.blockedForPods` and the nodes' addresses. */

import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { Destination } from '../../../config/blocked-destinations.ts';
import type { NodeObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import type { NetworkContext } from '../context.ts';
import { rangesOfNode } from '../node-network.ts';
import { blockingRules, table } from './blocking-rules.ts';

export interface BlockingOptions extends NetworkContext {
  /** The setting in force. */
  readonly blocked: () => readonly Destination[];
}

const everyMilliseconds = 2_000;

export function runBlocking({ blocked, informers, tables, clock, log, signal }: BlockingOptions) {
  const nodes = informers.of(resources.nodes);
  const first = Promise.withResolvers<void>();
  let written = '';
  const send = tables.keep(table, () => {
    written = '';
  });
  let problem = '';
  let addresses: readonly string[] | null = null;
  nodes.listen(() => {
    addresses = null;
  });
  const write = async (): Promise<void> => {
    const destinations = blocked();
    addresses ??= nodes.lister.all().flatMap(addressesOf).sort();
    const key = JSON.stringify([destinations, addresses]);
    if (key !== written) {
      written = '';
      await send(blockingRules(destinations, addresses), [table]);
      written = key;
    }
    problem = '';
  };
  void repeat({ clock, signal, everyMilliseconds }, async () => {
    await nodes.synced;
    await write().catch((error: unknown) => {
      const before = problem;
      problem = `The setting cluster.blockedForPods is not in force on this node: ${messageOf(error)}`;
      if (before === '' && !signal.aborted) log.warn(problem);
    });
    first.resolve();
  });
  return {
    /** Resolves after the first attempt to write the rules. Pods must not start earlier. */
    written: first.promise,
    /** Returns full sentences for `trivet status`. */
    warnings: () => [problem].filter(Boolean),
  };
}

function addressesOf(node: NodeObject): readonly string[] {
  return [
    ...(node.status?.addresses ?? []).map((entry) => entry.address),
    ...rangesOfNode(node.spec?.podCIDRs ?? []).map(({ nodeAddress }) => nodeAddress),
  ];
}
