/**
 * Reads the OpenAPI documents of the built-in API. They are stored and sent compressed, because nearly every
 * client accepts gzip. For other clients they are decompressed at each request.
 */
import { gunzipSync } from 'node:zlib';
import { openApiIndexFile, readGenerated } from './generated-files.ts';

export interface OpenApiDocument {
  /** The path below `/openapi/v3/`, such as `apis/apps/v1`. */
  readonly name: string;
  /** Identifies the content, so that clients may cache a URL with this hash for ever. */
  readonly hash: string;
  /** The document as JSON, compressed with gzip. */
  readonly gzip: () => Uint8Array;
}

type Index = Readonly<Record<string, { readonly file: string; readonly hash: string }>>;

/** The documents of version 3, sorted by name. */
export function openApiV3(): readonly OpenApiDocument[] {
  const index = JSON.parse(readGenerated(openApiIndexFile).toString('utf8')) as Index;
  return Object.entries(index).map(([name, { file, hash }]) => ({
    name,
    hash,
    gzip: () => readGenerated(file),
  }));
}

/**
 * The document of version 2, compressed with gzip.
 * @param form `pb` for protobuf with gnostic's messages
 */
export function openApiV2(form: 'json' | 'pb'): Uint8Array {
  return readGenerated(`openapi-v2.${form}.gz`);
}

/** Decompresses a document for clients that do not accept gzip. */
export function unpacked(gzip: Uint8Array): Buffer {
  return gunzipSync(gzip);
}
