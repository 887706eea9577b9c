/** Tells network policies which sandboxes exist on this node. */
import type { Sandbox } from '../../network/policies/peers.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import { sandboxOf } from '../pods/pod-engine.ts';

/** An engine that hangs must not delay the change of a policy for long. */
const limitMilliseconds = 10_000;

/** The returned function asks for the addresses of each sandbox only once. */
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
