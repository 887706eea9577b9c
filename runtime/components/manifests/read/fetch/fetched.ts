/** The data that `fetch-source.ts` takes and returns. It passes between threads. */
import * as z from 'zod';
import type { ManifestSource } from '../../../../config/manifests-schema.ts';

export interface Credentials {
  readonly username: string;
  readonly password: string;
}

/**
 * Identifies one commit or archive of a source. For a signed source, only a later revision can replace the
 * accepted one.
 */
export const revisionSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('git'), commit: z.string().regex(/^[0-9a-f]{40}$/) }),
  z.object({
    kind: z.literal('archive'),
    sha256: z.string(),
    /**
     * The number in the archive's file `serial`, and the SHA-256 of its signature file. Null if the archive
     * is pinned by its hash.
     */
    signed: z.object({ serial: z.number(), signatureHash: z.string() }).nullable(),
  }),
]);
export type Revision = z.infer<typeof revisionSchema>;

export interface FetchRequest {
  readonly source: ManifestSource;
  readonly credentials: Credentials | null;
  /** The revision that the cluster has accepted last; null if there is none. */
  readonly accepted: Revision | null;
  /**
   * Whether the cluster has stored the objects of the revision `accepted`, and the source's settings have not
   * changed since.
   */
  readonly hasList: boolean;
  /** This revision is not parsed again. */
  readonly refused?: { readonly revision: Revision; readonly problem: string } | undefined;
}

export type FetchOutcome =
  | { readonly kind: 'unchanged' }
  /** `packed` is a `List` as JSON, compressed by gzip. */
  | { readonly kind: 'fetched'; readonly revision: Revision; readonly packed: Uint8Array }
  /** `retryMilliseconds` is the pause that the server has asked for. `revision` has faulty files. */
  | {
      readonly kind: 'failed';
      readonly problem: string;
      readonly retryMilliseconds?: number;
      readonly revision?: Revision;
    };

/** The outcome has no meaning if `signal` has aborted. */
export type FetchSource = (request: FetchRequest, signal: AbortSignal) => Promise<FetchOutcome>;

export interface SourceFile {
  /** The path below the source's folder. */
  readonly path: string;
  /** Null for a link. */
  readonly bytes: Uint8Array | null;
}

/** The files of a source, after its hash or signature was checked. */
export interface SourceFiles {
  readonly revision: Revision;
  readonly files: readonly SourceFile[];
}
