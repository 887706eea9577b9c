/**
 * Shows the files of an image as a read-only volume. containerd 1.7 cannot do that, so the helper mounts the
 * image's snapshots. A lease keeps them while the pod has volumes, even if the image is collected.
 */
import { existsSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import type { Pod, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import type { NodeContext } from '../context.ts';
import { type ContainerdApi, snapshotter, withClient } from '../engine/containerd-api.ts';
import { unless } from '../engine/cri-error.ts';
import type { Images } from '../images/provide-image.ts';
import type { PodPaths } from '../pods/paths.ts';
import type { ProvidedVolume, VolumeContext } from './volume-context.ts';

interface Options extends Pick<NodeContext, 'engine' | 'engineSocket'> {
  readonly images: Images;
}

const leaseOf = ({ metadata }: Pod): string => `trivet-volumes-${metadata?.uid}`;
/** Exists if the pod may have a lease. The specification is unknown after a forced deletion. */
const markOf = ({ directory }: PodPaths): string => path.join(directory, 'has-image-volumes');

export class ImageVolumes {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  async provide(
    { pod, paths, ask, occasion }: VolumeContext,
    { name, image: source }: Volume,
  ): Promise<ProvidedVolume> {
    const { engine, engineSocket: socket, images } = this.#options;
    const provided = { kind: 'path', path: paths.volume(name), isReadOnly: true } as const;
    // A running pod has the mount already.
    if (occasion === 'refresh') return provided;
    const wanted = { name, image: source?.reference, imagePullPolicy: source?.pullPolicy };
    const { id } = await images.provide(pod, wanted, async () => {});
    const { info } = await engine.imageStatus({ image: { image: id }, verbose: true });
    const { chainID } = JSON.parse(info.info ?? '{}') as { chainID?: string };
    if (!chainID) throw new ConfigError(`the image "${wanted.image}" has no layers: use a container image`);
    mkdirSync(markOf(paths), { recursive: true });
    const layers = await withClient(socket, (api) => holdLayers(api, leaseOf(pod), chainID), leaseOf(pod));
    await ask({ operation: 'makeDirectory', path: provided.path, mode: 0o755 });
    await ask({ operation: 'mountLayers', path: provided.path, layers });
    return provided;
  }

  /** Call this when the pod's containers have ended. */
  async release(pod: Pod, paths: PodPaths): Promise<void> {
    if (!existsSync(markOf(paths))) return;
    await withClient(this.#options.engineSocket, (api) =>
      unless('notFound', api.call('deleteLease', { id: leaseOf(pod) })),
    );
  }
}

/**
 * Returns the layers' directories. An empty one comes last, because a read-only overlay needs at least two.
 */
async function holdLayers(api: ContainerdApi, lease: string, parent: string): Promise<string> {
  await unless('alreadyExists', api.call('createLease', { id: lease }));
  const { mounts } = await api.call('prepareSnapshot', {
    snapshotter,
    key: `volume-${crypto.randomUUID()}`,
    parent,
  });
  return ['lowerdir=', 'upperdir=']
    .map((start) => mounts[0]?.options.find((one) => one.startsWith(start))?.slice(start.length))
    .join(':');
}
