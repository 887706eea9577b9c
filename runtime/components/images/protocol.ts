/** The requests of `trivet image`. */
import type { Blob } from './manifest.ts';

/** A blob travels in pieces of at most this size, so that its size does not affect the memory in use. */
export const maxPieceBytes = 256 * 1024;

export interface ListedImage {
  readonly name: string;
  readonly digest: string;
  readonly sizeBytes: number;
  readonly platforms: readonly string[];
  /** The online nodes that have all its parts. */
  readonly nodes: readonly string[];
}

export interface ImageList {
  readonly images: readonly ListedImage[];
  /** Full sentences. */
  readonly warnings: readonly string[];
}

declare module '../../admin/methods.ts' {
  interface AdminMethods {
    /** Returns the blobs that the node lacks, each with the number of bytes that it already has. */
    'images.begin': {
      params: { blobs: readonly Blob[]; platforms: readonly string[]; force: boolean };
      result: readonly (Blob & { readonly offset: number })[];
    };
    /** `data` is in Base64. A piece with the wrong offset is ignored. Returns the bytes that the node has. */
    'images.piece': {
      params: { digest: string; offset: number; data: string; isZstd: boolean };
      result: number;
    };
    'images.commit': { params: Blob; result: null };
    'images.publish': { params: { name: string; digest: string; force: boolean }; result: null };
    'images.list': { params: Empty; result: ImageList };
    'images.remove': { params: { name: string; force: boolean }; result: { name: string } };
  }
}
