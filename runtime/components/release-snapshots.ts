/** The snapshots from before a release. `backup/snapshots/` does this work for `manifests/prepare/`. */

export interface SnapshotSet {
  /** The value of the snapshots' label. */
  readonly id: string;
  /** The claims that were copied, as `NAMESPACE/NAME`. */
  readonly claims: readonly string[];
}

export type DatabaseQuestion = 'lastCommit' | 'schema';

export interface FingerprintOptions {
  /** The answer of a running database server then stands for its files. Only such a server has a schema. */
  readonly question?: DatabaseQuestion;
}

export interface ReleaseSnapshots {
  /** Resolves with the time of the first copy, when all are complete. Rejects with full sentences. */
  readonly takeSnapshots: (set: SnapshotSet, inventory: string, signal: AbortSignal) => Promise<string>;
  /**
   * Makes the snapshots of a handover, and copies the files once while their pods run. No pod is frozen. The
   * snapshots are of no use before `finishSnapshots`. Rejects with full sentences, at once if room is short.
   */
  readonly beginSnapshots: (set: SnapshotSet, inventory: string, signal: AbortSignal) => Promise<void>;
  /**
   * Copies what has changed since `beginSnapshots`, for some claims of that set. The caller keeps writers
   * away meanwhile. Resolves when the copies survive a power cut.
   */
  readonly finishSnapshots: (set: SnapshotSet, signal: AbortSignal) => Promise<void>;
  /**
   * Returns a text that differs whenever a file of the claim may have been written. It needs no room, and
   * pods may run. Null if Trivet cannot look into the claim, or cannot list its files in ten seconds.
   */
  readonly fingerprint: (
    claim: string,
    signal: AbortSignal,
    options?: FingerprintOptions,
  ) => Promise<string | null>;
  /** Returns a clause if the claims cannot go back to their snapshots; otherwise null. */
  readonly findObstacle: (set: SnapshotSet) => Promise<string | null>;
  /**
   * Keeps new pods from the claims, until the caller removes `holdOf(inventory)`. Deletes their present pods,
   * and returns whether those have ended.
   */
  readonly holdClaims: (set: SnapshotSet, inventory: string) => Promise<boolean>;
  /**
   * Gives all claims the volumes of their snapshots in one write. Returns false if it must be repeated. The
   * newer files are retained. With `isDisposable`, they go to the trash, unless their own policy is `Retain`.
   * `ifShort` does that only on a disk that they have filled.
   */
  readonly switchClaims: (
    set: SnapshotSet,
    options?: { readonly isDisposable?: boolean | 'ifShort' },
  ) => Promise<boolean>;
}

declare module './component.ts' {
  interface UsableComponents {
    readonly 'volume-backups': ReleaseSnapshots;
  }
}
