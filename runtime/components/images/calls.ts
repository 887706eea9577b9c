/** The calls by which nodes find, copy and keep the blobs of images. */
import * as z from 'zod';
import { byteStream, CallTable, noResult } from '../runner/call-table.ts';
import { blobSchema, digestSchema } from './manifest.ts';
import { recordSchema } from './store/record.ts';

const strings = z.array(z.string()).readonly();
const ofBlobs = z.object({ blobs: z.array(blobSchema).readonly() });

export const imageCalls = new CallTable({
  /** Answers the digests that the node has. */
  'images.find': {
    params: z.object({ digests: z.array(digestSchema).readonly(), host: z.string().optional() }),
    result: strings,
  },
  'images.read': {
    params: z.object({ digest: digestSchema, offset: z.int().min(0).default(0) }),
    result: byteStream,
  },
  'images.verify': { params: z.object({ digest: digestSchema }), result: noResult },
  'images.claim': { params: z.object({ pull: z.string(), keys: strings }), result: z.boolean() },
  'images.keep': { params: ofBlobs, result: noResult },
  'images.keepSpare': { params: ofBlobs, result: noResult },
  'images.describe': {
    params: z.object({ id: z.string() }),
    result: recordSchema.pick({ manifests: true, blobs: true, platforms: true }).nullable(),
  },
  /** Answers the names of the loaded images of which the node has all blobs. */
  'images.complete': { result: strings },
});
