/**
 * Knows the addresses of the pods that get only the cluster's own names. Each question for another name would
 * carry their data to a server outside (CVE-2024-29018).
 */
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
  readonly #started = new Map<string, boolean>();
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
    for (const address of addresses)
      this.#started.set(address, pod.metadata?.labels?.[internalDnsLabel] === 'true');
  }

  readonly has = async (address: string): Promise<boolean> => {
    const started = this.#started.get(address);
    if (started !== undefined) return started;
    await this.#pods.synced;
    this.#reported ??= new Set(
      this.#pods.lister.all().flatMap(({ status }) => (status?.podIPs ?? []).map(({ ip }) => ip)),
    );
    return this.#reported.has(address);
  };
}
