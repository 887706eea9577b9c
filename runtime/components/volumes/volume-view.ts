/** A volume as `trivet volumes` and the dashboard show it. */
import type { State } from '../site-copy/state.ts';
import type { Size } from './volume-room.ts';

export interface CopyView {
  readonly node: string;
  /** Words such as `writer`, `outdated` and `offline`. */
  readonly notes: readonly string[];
}

export interface VolumeView extends Size {
  /** '' for a PersistentVolume without a claim. `name` is then its own. */
  readonly namespace: string;
  readonly name: string;
  readonly state: State;
  /** The problem and its remedy, in full sentences; or ''. */
  readonly advice: string;
  /** The name of the PersistentVolume; '' while there is none. */
  readonly volume: string;
  readonly copies: readonly CopyView[];
  /** The CSI driver that keeps the data. */
  readonly driver?: string;
  readonly node: string;
  readonly storageClass: string;
  readonly users: readonly string[];
}
