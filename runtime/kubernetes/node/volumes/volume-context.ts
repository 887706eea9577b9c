/** The input and the result of setting up one volume of a pod. */

import type { AskHelper } from '../../../base/helper.ts';
import type { PersistentVolume, Pod, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { PodPaths } from '../pods/paths.ts';
import type { FsStats } from '../stats/fs-stats.ts';
import type { Neighbours } from './await-predecessors.ts';
import type { VolumeDrivers } from './volume-driver.ts';

/**
 * Before a `sandbox`, all volumes must be complete. Before a `container`, a volume keeps its old files if its
 * object was deleted. In a `refresh`, the pod is running, so a volume that cannot be set up is only an event.
 */
export type Occasion = 'sandbox' | 'container' | 'refresh';

export interface VolumeContext {
  readonly pod: Pod;
  readonly paths: PodPaths;
  readonly podsDirectory: string;
  readonly api: ApiClient;
  readonly ask: AskHelper;
  readonly drivers?: VolumeDrivers | undefined;
  readonly neighbours?: Neighbours | undefined;
  readonly csi?: { readonly provide: ProvideCsi } | undefined;
  /** Fails the pod, so that its controller replaces it. */
  readonly endPod?: (reason: string, message: string) => void;
  /** The node's resources for pods. */
  readonly allocatable: Readonly<Record<string, string>>;
  readonly occasion: Occasion;
  /** Writes an event about a problem that does not stop the pod. */
  readonly warn: (message: string) => void;
}

/** @param persistent null for an inline volume */
export type ProvideCsi = (
  context: VolumeContext,
  volume: Volume,
  persistent: PersistentVolume | null,
) => Promise<ProvidedVolume>;

export interface ProvidedVolume {
  /**
   * `files`: the agent writes the content. `device`: a block device. `unchecked`: a `hostPath` without a
   * type, which need not exist before a container mounts it. `remote`: a directory of a server, which the
   * agent must not touch. `path`: any other file or directory.
   */
  readonly kind: 'files' | 'device' | 'unchecked' | 'remote' | 'path';
  readonly path: string;
  /** Whether all mounts of the volume are read-only. */
  readonly isReadOnly: boolean;
  /** Whether the node can lose the volume. It is then set up again before each container. */
  readonly isRevocable?: boolean;
  /** Set if a driver measures the volume. */
  readonly measure?: () => Promise<FsStats | null>;
}
