/** Lets the first container of a sandbox start only when the pod's NetworkPolicies are in force. */
import { messageOf } from '../../../base/message-of.ts';
import type { InternalPods } from '../../network/dns/internal-pods.ts';
import type { Policies } from '../../network/policies/run-policies.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { StartError } from '../pods/start-error.ts';

/** @throws StartError */
export type PolicyGate = (seen: ObservedPod, sandboxId: string) => Promise<void>;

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
