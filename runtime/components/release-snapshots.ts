/** The snapshots from before a release. `backup/snapshots/` does this work for `manifests/trial/`. */

export interface SnapshotSet {
  /** The value of the snapshots' label. */
  readonly id: string;
  /** The claims that were copied, as `NAMESPACE/NAME`. */
  readonly claims: readonly string[];
}

export interface ReleaseSnapshots {
  /** Resolves with the time of the first copy, when all are complete. Rejects with full sentences. */
  readonly takeSnapshots: (set: SnapshotSet, inventory: string, signal: AbortSignal) => Promise<string>;
  /** Returns a clause if the claims cannot go back to their snapshots; otherwise null. */
  readonly findObstacle: (set: SnapshotSet) => Promise<string | null>;
  /**
   * Keeps new pods from the claims, until the caller removes `holdOf(inventory)`. Deletes their present pods,
   * and returns whether those have ended.
   */
  readonly holdClaims: (set: SnapshotSet, inventory: string) => Promise<boolean>;
  /** Gives all claims the volumes of their snapshots in one write. Returns false if it must be repeated. */
  readonly switchClaims: (set: SnapshotSet) => Promise<boolean>;
}

declare module './component.ts' {
  interface UsableComponents {
    readonly 'volume-backups': ReleaseSnapshots;
  }
}
