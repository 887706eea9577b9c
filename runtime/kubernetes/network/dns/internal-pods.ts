/**
 * Knows the addresses of the pods that get other answers. An internal pod gets only the cluster's own names,
 * because each other question would carry its data to a server outside (CVE-2024-29018). A pod with Docker's
 * rules also gets the Services of its namespace by their bare names.
 */
import { dockerRulesOf } from '../../api/docker-rules.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { resources } from '../../client/object-ref.ts';
import type { FurtherResources } from '../follow.ts';
import { type Sandbox, trimPod } from '../policies/peers.ts';
import { internalDnsLabel } from '../service-annotations.ts';

export class InternalPods {
  /** The labelled pods of all nodes, because this node's server is the backup of others. */
  readonly #pods: Informer<Pod>;
  /** The latest sandbox at each address of this node. A pod asks before its status has the address. */
  readonly #started = new Map<string, { readonly isInternal: boolean; readonly namespace: string | null }>();
  #reported: ReadonlySet<string> | null = null;

  constructor(follow: FurtherResources['follow'], signal: AbortSignal) {
    const trim = (pod: Pod) => ({ status: trimPod(pod).status });
    const labelSelector = `${internalDnsLabel}=true`;
    this.#pods = follow('internal-pods', resources.pods, { labelSelector, trim }, signal);
    this.#pods.listen(() => {
      this.#reported = null;
    });
  }

  /** Call this before the first container of any sandbox starts. */
  admit({ addresses, pod }: Sandbox): void {
    const isInternal = pod.metadata?.labels?.[internalDnsLabel] === 'true';
    const namespace = (dockerRulesOf(pod) && pod.metadata?.namespace) || null;
    for (const address of addresses) this.#started.set(address, { isInternal, namespace });
  }

  /** The namespace whose bare names the pod gets, or null. Undefined for a pod of an earlier agent. */
  readonly namespaceOf = (address: string): string | null | undefined =>
    this.#started.get(address)?.namespace;

  readonly has = async (address: string): Promise<boolean> => {
    const started = this.#started.get(address);
    if (started !== undefined) return started.isInternal;
    await this.#pods.synced;
    this.#reported ??= new Set(
      this.#pods.lister.all().flatMap(({ status }) => (status?.podIPs ?? []).map(({ ip }) => ip)),
    );
    return this.#reported.has(address);
  };
}
