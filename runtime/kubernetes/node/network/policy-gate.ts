/**
 * Connects pods and NetworkPolicies: the policies learn which sandboxes exist, and the first container of a
 * sandbox starts only when they are in force.
 */
import { messageOf } from '../../../base/message-of.ts';
import type { InternalPods } from '../../network/dns/internal-pods.ts';
import type { Sandbox } from '../../network/policies/peers.ts';
import type { Policies } from '../../network/policies/run-policies.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { sandboxOf } from '../pods/pod-engine.ts';
import { StartError } from '../pods/start-error.ts';

/** @throws StartError */
export type PolicyGate = (seen: ObservedPod, sandboxId: string) => Promise<void>;

/** An engine that hangs must not delay the change of a policy for long. */
const limitMilliseconds = 10_000;

export function policyGate(policies: Pick<Policies, 'admit'>, dns: Pick<InternalPods, 'admit'>): PolicyGate {
  /** One observation can lead to the start of several containers. */
  const admitted = new WeakSet<ObservedPod>();
  return async (seen, id) => {
    const { pod, sandboxes, containers } = seen;
    if (pod.spec?.hostNetwork || admitted.has(seen) || containers.some(({ sandboxId }) => sandboxId === id))
      return;
    const addresses = sandboxes.find((sandbox) => sandbox.id === id)?.addresses ?? [];
    dns.admit({ id, addresses, pod });
    await policies.admit({ id, addresses, pod }).catch((error: unknown) => {
      throw new StartError(
        'NetworkNotReady',
        `the pod's NetworkPolicies are not in force: ${messageOf(error)}`,
      );
    });
    admitted.add(seen);
  };
}

/**
 * Tells network policies which sandboxes exist on this node. The returned function asks for the addresses of
 * each sandbox only once.
 */
export function sandboxLister(engine: CriClient): () => Promise<readonly Sandbox[]> {
  let known = new Map<string, readonly string[]>();
  const addressesOf = async (id: string) =>
    known.get(id) ?? (await sandboxOf(engine, id))[0]?.addresses ?? [];
  return async () => {
    const { items } = await engine.listPodSandbox({}, { limitMilliseconds });
    const ready = items.filter(({ state }) => state === cri.sandboxState.ready);
    known = new Map(await Promise.all(ready.map(async ({ id }) => [id, await addressesOf(id)] as const)));
    // Containers can outlive the process of their sandbox, so its link keeps its rules.
    return items.map(({ id, metadata, labels }) => ({
      id,
      addresses: known.get(id) ?? [],
      pod: { metadata: { uid: metadata?.uid ?? '', namespace: metadata?.namespace ?? '', labels } },
    }));
  };
}
