/** Removes the containers of finished pods, with the files that they have written. Their logs stay. */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import { isFinal } from '../plan/phase.ts';
import { podUidLabel } from '../pods/labels.ts';

/** @param pods the node's pods as the API has them, so that no unreported result is lost */
export async function removeFinishedContainers(engine: CriClient, pods: readonly Pod[]): Promise<void> {
  const finished = new Set(
    pods.filter(({ status }) => isFinal(status?.phase)).map(({ metadata }) => metadata?.uid),
  );
  if (finished.size === 0) return;
  const { containers } = await engine.listContainers({
    filter: { state: { state: cri.containerState.exited } },
  });
  // Remove earlier runs first. Otherwise, the pod's status would show one of them as the result.
  const ordered = containers.toSorted((a, b) => (a.metadata?.attempt ?? 0) - (b.metadata?.attempt ?? 0));
  for (const { id, labels } of ordered)
    if (finished.has(labels[podUidLabel])) await engine.removeContainer({ containerId: id });
}
