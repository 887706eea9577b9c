/** Gathers the input of `planPolicies`. Follows all pods and namespaces only while a policy needs them. */
import { isDeepStrictEqual } from 'node:util';
import type { Namespace, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NetworkPolicy } from '../../api/schemas/generated/types/api-networking-v1.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { defineResource, keyOf, resources } from '../../client/object-ref.ts';
import { normalAddress } from '../addresses.ts';
import type { NetworkContext } from '../context.ts';
import type { FurtherResources } from '../follow.ts';
import { dnsAddressesOf } from '../node-network.ts';
import { localPeers, remotePeers, type Sandbox, systemPeers, trimPod } from './peers.ts';
import { needsPeers, type ObservedPolicies } from './plan-policies.ts';

export interface ObserverOptions
  extends Pick<NetworkContext, 'nodeName' | 'serviceRanges' | 'informers' | 'signal'>,
    FurtherResources {
  /** The pods of this node. */
  readonly pods: Informer<Pod>;
  readonly ingressSources: readonly string[];
  readonly listSandboxes: () => Promise<readonly Sandbox[]>;
}

interface Peers {
  readonly pods: Informer<Pod>;
  readonly namespaces: Informer<Namespace>;
  readonly ending: AbortController;
}

export const networkPolicies = defineResource<NetworkPolicy>('networking.k8s.io', 'v1', 'networkpolicies');
const names = { policies: 'policies', pods: 'policy-pods', namespaces: 'policy-namespaces' };

export class PolicyObserver {
  readonly policies: Informer<NetworkPolicy>;
  readonly #options: ObserverOptions;
  readonly #onChange: () => void;
  /** Undefined until it is known whether the records of the agent's last run are needed. */
  #peers: Peers | null | undefined;
  #sandboxes: readonly Sandbox[] | null = null;
  #areSandboxesDue = true;
  /** A pod that was deleted by force keeps its last labels while its containers end. */
  #lastPods: readonly Pod[] = [];

  constructor(options: ObserverOptions, onChange: () => void) {
    const { follow, pods, informers, signal } = options;
    this.#options = options;
    this.#onChange = onChange;
    const trim = ({ spec }: NetworkPolicy) => (spec ? { spec } : {});
    this.policies = follow(names.policies, networkPolicies, { trim, needsRecords: true }, signal);
    this.policies.listen(onChange);
    listenTo(informers.of(resources.nodes), ({ spec }) => spec?.podCIDRs, onChange);
    listenTo(pods, trimPod, () => {
      this.expireSandboxes();
      onChange();
    });
  }

  expireSandboxes(): void {
    this.#areSandboxesDue = true;
  }

  /**
   * Returns null if no policy exists. Waits for complete lists, so that the kernel's rules stay till then.
   */
  async observe(): Promise<ObservedPolicies | null> {
    const { nodeName, pods, informers, serviceRanges, ingressSources } = this.#options;
    await this.policies.synced;
    const policies = this.policies.lister.all();
    const peers = this.#followPeers(policies.some(needsPeers));
    if (policies.length === 0) {
      this.#sandboxes = null;
      return null;
    }
    const nodes = informers.of(resources.nodes);
    await Promise.all([pods.synced, nodes.synced, peers?.pods.synced, peers?.namespaces.synced]);
    const sandboxes = await this.#readSandboxes();
    const dnsAddress = dnsAddressesOf(serviceRanges).find((address) => !address.includes(':')) ?? null;
    const podRanges = nodes.lister.all().flatMap(({ spec }) => spec?.podCIDRs ?? []);
    return {
      policies,
      dnsAddress,
      ingressSources: ingressSources.flatMap((text) => normalAddress(text) ?? []),
      local: localPeers(this.#podsOf(sandboxes), sandboxes),
      others: [
        ...systemPeers(dnsAddress, podRanges),
        ...remotePeers(peers?.pods.lister.all() ?? [], nodeName),
      ],
      namespaces: new Map(
        peers?.namespaces.lister.all().map((one) => [keyOf(one), one.metadata.labels ?? {}]),
      ),
    };
  }

  /** Keeps only these pods in the local copy, so that all others come and go without a write. */
  recordPods(keys: ReadonlySet<string>): void {
    if (this.#peers) this.#options.select(names.pods, keys);
  }

  #followPeers(isNeeded: boolean): Peers | null {
    const { follow, forget } = this.#options;
    if (isNeeded && !this.#peers) {
      const ending = new AbortController();
      const trim = ({ metadata }: Namespace) => ({ metadata: { labels: metadata?.labels ?? {} } });
      const pods = follow(names.pods, resources.pods, { trim: trimPod, isSelective: true }, ending.signal);
      const namespaces = follow(names.namespaces, resources.namespaces, { trim }, ending.signal);
      listenTo(pods, (pod) => (pod.status?.podIPs?.length ? trimPod(pod) : null), this.#onChange);
      listenTo(namespaces, trim, this.#onChange);
      this.#peers = { pods, namespaces, ending };
    } else if (!isNeeded && this.#peers !== null) {
      this.#peers?.ending.abort();
      this.#peers = null;
      forget(names.pods);
      forget(names.namespaces);
    }
    return this.#peers ?? null;
  }

  /** While the engine is down, no sandbox starts, so the last list still serves. */
  async #readSandboxes(): Promise<readonly Sandbox[]> {
    if (this.#sandboxes !== null && !this.#areSandboxesDue) return this.#sandboxes;
    this.#areSandboxesDue = false;
    const last = this.#sandboxes;
    this.#sandboxes = await this.#options.listSandboxes().catch((error: unknown) => {
      this.expireSandboxes();
      if (last === null) throw error;
      return last;
    });
    return this.#sandboxes;
  }

  #podsOf(sandboxes: readonly Sandbox[]): readonly Pod[] {
    const current = this.#options.pods.lister.all();
    const missing = new Set(sandboxes.map(({ pod }) => pod.metadata?.uid));
    for (const { metadata } of current) missing.delete(metadata.uid);
    // No event tells when the sandbox of a deleted pod is gone.
    if (missing.size > 0) this.expireSandboxes();
    this.#lastPods = [...this.#lastPods.filter(({ metadata }) => missing.has(metadata?.uid)), ...current];
    return this.#lastPods;
  }
}

/** Calls the listener only if this part of an object has changed. */
function listenTo<Type>(
  informer: Informer<Type>,
  partOf: (object: Type) => unknown,
  listener: () => void,
): void {
  informer.listen(({ old, next }) => {
    if (!isDeepStrictEqual(old && partOf(old), next && partOf(next))) listener();
  });
}
