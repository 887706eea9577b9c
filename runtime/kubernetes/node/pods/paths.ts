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

export type PodPaths = ReturnType<typeof podPathsOf>;

export function podPathsOf({ pods, logs, kubelet }: PodDirectories, { metadata }: Pod) {
  const { name = '', namespace = '', uid = '' } = metadata ?? {};
  const directory = path.join(pods, uid);
  const volumes = path.join(directory, 'volumes');
  const parts = path.join(directory, 'parts');
  const runs = path.join(directory, 'containers');
  const layers = path.join(directory, 'layers');
  const fileOfRun = (ending: string) => (container: string, restarts: number) =>
    path.join(runs, container, `${restarts}${ending}`);
  return {
    /** The directory for all files of the pod except its logs. It is removed together with the pod. */
    directory,
    /** The directory with the messages and marks of runs. */
    runs,
    parts,
    /** The directory with the files that containers keep when they restart (`docker/kept-layers.ts`). */
    layers,
    logs: path.join(logs, `${namespace}_${name}_${uid}`),
    /** The pod's directory in the kubelet's layout, with only mount points (`volumes/kubelet-layout.ts`). */
    published: path.join(kubelet, 'pods', uid),
    /** Is created before the first sandbox. */
    admittedMark: path.join(directory, admittedMarkName),
    hostsFile: path.join(directory, 'etc-hosts'),
    /** The directories that contain the pod's volumes, the mounts for `subPath`, and `layers`. */
    volumeDirectories: [parts, volumes, layers],
    volume: (volume: string) => path.join(volumes, volume),
    /** The path at which the node mounts the `subPath` of a volume for a container. */
    part: (container: string, mount: number) => path.join(parts, container, String(mount)),
    /** The file into which a container can write why it ends (`terminationMessagePath`). */
    terminationMessage: fileOfRun(''),
    /** This file exists if all containers of the pod have been restarted since this run began. */
    supersededMark: fileOfRun('.superseded'),
    /** This file exists if the program of a run has done its work. */
    finishedMark: fileOfRun('.finished'),
    /** This file exists until the `postStart` hook of a run has succeeded. */
    hookMark: fileOfRun('.hook'),
    /** This file exists if the node has ended a run in order to start a new one. */
    restartMark: fileOfRun('.restart'),
  };
}

/** The path of a container's log below the pod's log directory. */
export function logPath(container: string, restarts: number): string {
  return `${container}/${restarts}.log`;
}
