/** Chooses the disk that eviction and the collection of images look at. */
import { diskDirectory, imagesDiskOf } from '../../../base/files/disk-records.ts';
import type { PodDirectories } from '../pods/paths.ts';
import { type MachineState, readMachineState } from './machine-state.ts';
import { diskShortage } from './shortage.ts';

/** Describes the further disk for images, if there is one, unless the data partition is full. */
export function readNodeState({ pods, logs }: PodDirectories): MachineState {
  const state = readMachineState(logs);
  const disk = diskShortage(state) === null ? imagesDiskOf(pods) : null;
  return disk === null ? state : readMachineState(diskDirectory(pods, disk));
}
