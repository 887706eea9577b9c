/**
 * Announces `.local` names for the cluster's address and for Ingress hosts. Every node answers, also its
 * pods.
 */

import { derived } from '../../base/derived.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { repeat } from '../../base/repeat.ts';
import { ownNetworks } from '../../cluster/discovery/own-networks.ts';
import { poolOf } from '../../config/addons/address-pool.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { Node } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Ingress } from '../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';
import { ingressResources, ingressService } from '../ingress-api/classes.ts';
import { Links } from './links.ts';
import {
  type ObservedNames,
  ownedNames,
  planNames,
  planPodNames,
  withFallback,
  withProbed,
} from './plan-names.ts';

type Observed = Omit<ObservedNames, 'cluster'> & { readonly isComplete: boolean };

const recordName = 'local-names';

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

export function start({ config, use, clock, signal }: ComponentContext): RunningComponent {
  let network: NodeNetwork | undefined;
  // A node without containers has no network, and answers only for the cluster's address.
  let observe = (): Observed => ({
    isComplete: false,
    ingresses: [],
    nodeAddresses: new Set(),
    ownAddresses: [],
  });
  const floating = derived(() => [config()], floatingOf);
  let observed = observe();
  const links = new Links((address) => observed.nodeAddresses.has(address), clock);
  void use('containers').then(async ({ node }) => {
    network = await node?.network;
    if (network !== undefined && !signal.aborted) observe = follow(network, signal);
  });
  const inputs = () => ({ ...observed, cluster: config().cluster });
  const planned = derived(() => [inputs()], planNames);
  const answered = derived(() => [planned(), floating(), ownNetworks()], withFallback);
  const ofPods = derived(
    () => [inputs(), network?.services.service(keyOf({ metadata: ingressService })) ?? null],
    planPodNames,
  );
  /** The names that the pods have. Null until the Ingresses are known. */
  let owned: ReadonlySet<string> | null = null;
  void repeat({ clock, signal, everyMilliseconds: 1_000 }, () => {
    observed = observe();
    const names = planned();
    links.tick(withProbed(names.size === 0 ? names : answered(), ofPods().keys()));
    if (!network) return;
    const own = ownedNames([...ofPods().keys()], owned, links.ownerOf);
    if (observed.isComplete) owned = own;
    network.siteNames.clear();
    for (const name of own) network.siteNames.set(name, ofPods().get(name)!);
  });
  return {
    problems: () => listedProblems('LocalNameTaken', 'Cluster', links.warnings()),
    stop: (reason) => {
      if (reason === 'disabled') {
        links.tick(new Map());
        network?.siteNames.clear();
        network?.forget(recordName);
      }
      links.close();
    },
  };
}

function floatingOf({ addons, cluster }: LiveConfig): ReadonlySet<string> {
  const balancer = addons['load-balancer'];
  return new Set(poolOf(balancer?.enabled ? balancer.addresses : []).concat(cluster.address ?? []));
}

function follow(network: NodeNetwork, signal: AbortSignal): () => Observed {
  const ingresses = network.follow(recordName, ingressResources.ingresses, { trim: localPart }, signal);
  const nodes = network.informers.of(resources.nodes).lister;
  return () => ({
    isComplete: ingresses.hasSynced(),
    ingresses: ingresses.lister.all(),
    nodeAddresses: new Set(nodes.all().flatMap(addressesOf)),
    ownAddresses: addressesOf(nodes.byKey(network.nodeName)),
  });
}

function localPart({ spec, status = {} }: Ingress): Pick<Ingress, 'spec' | 'status'> {
  const rules = (spec?.rules ?? []).flatMap(({ host }) => (host?.endsWith('.local') ? { host } : []));
  return rules.length === 0 ? {} : { spec: { rules }, status };
}

function addressesOf(node: Node | null): readonly string[] {
  return (node?.status?.addresses ?? []).map(({ address }) => address);
}
