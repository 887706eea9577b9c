/** The methods of `trivet image`, and of the installer of updates. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import { isReference } from '../../kubernetes/node/registries/reference.ts';
import { type Blob, blobSchema, digestSchema } from './manifest.ts';
import type { ImageList } from './protocol.ts';
import { canonicalName } from './store/record.ts';

const named = () =>
  z.object({
    name: z
      .string()
      .max(512)
      .refine(isReference, 'must be the name of an image, such as shop:2.1')
      .transform(canonicalName),
    force: z.boolean(),
  });

export const methods = new MethodTable({
  /** Returns the blobs that the node lacks, each with the number of bytes that it already has. */
  'images.begin': {
    params: () =>
      z.object({
        blobs: z.array(blobSchema).readonly(),
        platforms: z.array(z.string()).readonly(),
        force: z.boolean(),
      }),
    result: typed<readonly (Blob & { readonly offset: number })[]>(),
    audited: ['force'],
  },
  /** `data` is in Base64. A piece with the wrong offset is ignored. Returns the bytes that the node has. */
  'images.piece': {
    params: () =>
      z.object({ digest: digestSchema, offset: z.int().min(0), data: z.string(), isZstd: z.boolean() }),
    result: typed<number>(),
    isRepeated: true,
  },
  'images.commit': { params: blobSchema, result: typed<null>(), isRepeated: true },
  'images.publish': {
    params: () => named().extend({ digest: digestSchema }),
    result: typed<null>(),
    audited: ['force', 'name'],
  },
  'images.list': { result: typed<ImageList>(), role: 'read', isEarly: true },
  'images.remove': { params: named, result: typed<{ name: string }>(), audited: ['force', 'name'] },
  /** Returns full sentences about each image that could not be copied. */
  'images.keepBefore': {
    params: () => z.object({ step: z.enum(['overwrite', 'restart']) }),
    result: typed<readonly string[]>(),
    isEarly: true,
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
