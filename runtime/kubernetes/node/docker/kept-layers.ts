/**
 * Lets a service keep the files outside of its volumes when it restarts, as under Docker. CRI gives each run
 * a new container, so the writable layer is in the pod's directory, and each container only links to it.
 */
import { hash } from 'node:crypto';
import path from 'node:path';
import { snapshotter, withClient } from '../engine/containerd-api.ts';
import type { PodParts } from '../pod-parts.ts';
import type { PodPaths } from '../pods/paths.ts';

/** Call this between the creation of a container and its start. A layer fits only its own image. */
export async function keepLayer(
  { engineSocket, ask }: Pick<PodParts, 'engineSocket' | 'ask'>,
  { layers }: PodPaths,
  { containerId, name, imageId }: Readonly<Record<'containerId' | 'name' | 'imageId', string>>,
): Promise<void> {
  const { mounts } = await withClient(engineSocket, (api) =>
    api.call('snapshotMounts', { snapshotter, key: containerId }),
  );
  const upper = mounts[0]?.options.find((one) => one.startsWith('upperdir='))?.slice('upperdir='.length);
  // An image without layers gets no overlay.
  if (upper === undefined) return;
  const layer = path.join(layers, name, hash('sha256', imageId).slice(0, 12));
  await ask({ operation: 'makeDirectory', path: layer, mode: 0o700 });
  await ask({ operation: 'keepLayer', path: layer, snapshot: path.dirname(upper) });
}
