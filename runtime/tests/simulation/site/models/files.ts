/** A volume's files are one value. */

export interface Files {
  /** The number of the version whose migration has last written. No earlier program understands them. */
  readonly schema: number;
  /** Whether that migration has not ended. */
  readonly isHalfway: boolean;
  /** Each record has a new number, and is written only after its predecessor was found. */
  readonly lastRecord: number;
  readonly bytes: number;
  /** Stands for the times of the files. */
  readonly changes: number;
}

/** A directory, or one copy of a replicated volume. */
export interface Holder {
  files: Files;
}

export const noFiles: Files = { schema: 1, isHalfway: false, lastRecord: 0, bytes: 0, changes: 0 };
