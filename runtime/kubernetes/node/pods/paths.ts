/** The paths of a pod's directories and files on the node. */
import path from 'node:path';
import { admittedMarkName } from '../../../base/previous-version.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';

export interface PodDirectories {
  /** For example `/var/lib/trivet/pods`. */
  readonly pods: string;
  /** For example `/var/log/pods`, where log collectors expect the logs. */
  readonly logs: string;
  /** For example `/var/lib/kubelet`, where backup tools expect the volumes of pods. */
  readonly kubelet: string;
}

export interface PodPaths {
  /** The directory for all files of the pod except its logs. It is removed together with the pod. */
  readonly directory: string;
  readonly logs: string;
  /** The pod's directory in the kubelet's layout. It has only mount points (`volumes/kubelet-layout.ts`). */
  readonly published: string;
  /** Is created before the first sandbox. */
  readonly admittedMark: string;
  readonly hostsFile: string;
  /** The directories that contain the pod's volumes, the mounts for `subPath`, and `layers`. */
  readonly volumeDirectories: readonly string[];
  readonly parts: string;
  /** The directory with the files that containers keep when they restart (`docker/kept-layers.ts`). */
  readonly layers: string;
  readonly volume: (name: string) => string;
  /** The path at which the node mounts the `subPath` of a volume for a container. */
  readonly part: (container: string, mount: number) => string;
  /** The directory with the following kinds of files. */
  readonly runs: string;
  /** The file into which a container can write why it ends (`terminationMessagePath`). */
  readonly terminationMessage: (container: string, restarts: number) => string;
  /** This file exists if the node has ended a run in order to start a new one. */
  readonly restartMark: (container: string, restarts: number) => string;
  /** This file exists if the program of a run has done its work. */
  readonly finishedMark: (container: string, restarts: number) => string;
  /** This file exists until the `postStart` hook of a run has succeeded. */
  readonly hookMark: (container: string, restarts: number) => string;
  /** This file exists if all containers of the pod have been restarted since this run began. */
  readonly supersededMark: (container: string, restarts: number) => string;
}

export function podPathsOf({ pods, logs, kubelet }: PodDirectories, { metadata }: Pod): PodPaths {
  const { name = '', namespace = '', uid = '' } = metadata ?? {};
  const directory = path.join(pods, uid);
  const volumes = path.join(directory, 'volumes');
  const parts = path.join(directory, 'parts');
  const runs = path.join(directory, 'containers');
  const layers = path.join(directory, 'layers');
  return {
    directory,
    runs,
    parts,
    layers,
    logs: path.join(logs, `${namespace}_${name}_${uid}`),
    published: path.join(kubelet, 'pods', uid),
    admittedMark: path.join(directory, admittedMarkName),
    hostsFile: path.join(directory, 'etc-hosts'),
    volumeDirectories: [parts, volumes, layers],
    volume: (volume) => path.join(volumes, volume),
    part: (container, mount) => path.join(parts, container, String(mount)),
    terminationMessage: (container, restarts) => path.join(runs, container, String(restarts)),
    supersededMark: (container, restarts) => path.join(runs, container, `${restarts}.superseded`),
    finishedMark: (container, restarts) => path.join(runs, container, `${restarts}.finished`),
    hookMark: (container, restarts) => path.join(runs, container, `${restarts}.hook`),
    restartMark: (container, restarts) => path.join(runs, container, `${restarts}.restart`),
  };
}

/** The path of a container's log below the pod's log directory. */
export function logPath(container: string, restarts: number): string {
  return `${container}/${restarts}.log`;
}
