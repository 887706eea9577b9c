/** A Debian package as the lock file records it. */

/** Debian's two archives. A package's path is relative to the mirror of its archive. */
export type ArchiveName = 'debian' | 'debian-security';

export interface Package {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  readonly archive: ArchiveName;
  /** Relative to the mirror of the package's archive. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly sha256: string;
}
