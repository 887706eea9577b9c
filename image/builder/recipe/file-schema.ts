/** The schema of a file that a recipe adds to the root file system or to a container image. */
import * as z from 'zod';

const absolutePath = z
  .string()
  .regex(/^(\/[^/\0]+)+$/, 'must be an absolute path of a file, such as /etc/motd')
  .refine(
    (text) => !text.split('/').includes('..') && !text.split('/').includes('.'),
    'must not contain . or ..',
  );

const devicePath = absolutePath.refine(
  (text) => !/^\/(var|run|proc|sys|dev|tmp|efi)(\/|$)/.test(text),
  'is in a directory where the device mounts another file system, which would hide the file',
);

export const containerPath = absolutePath.refine(
  (text) => !/^\/(proc|sys|dev)(\/|$)/.test(text),
  'is in a directory where every container has another file system, which would hide the file',
);

const fields = {
  content: z.string().optional().describe('The content, as text.'),
  base64: z
    .base64('must be bytes in Base64')
    .optional()
    .describe('The content in Base64, if it is not text.'),
  source: z
    .string()
    .min(1)
    .optional()
    .describe('The path of a file with the content, relative to the recipe.'),
  mode: z
    .string()
    .regex(/^0[0-7]{3}$/, 'must be four octal digits in quotes, such as "0644"')
    .default('0644')
    .describe('The permissions, as four octal digits in quotes.'),
};

export interface FileContent {
  readonly content?: string | undefined;
  readonly base64?: string | undefined;
  readonly source?: string | undefined;
}

function hasOneSource({ content, base64, source }: FileContent): boolean {
  return [content, base64, source].filter((one) => one !== undefined).length === 1;
}

const needsOneSource = { message: 'needs exactly one of "content", "source" and "base64"' };

/** A file on the device. */
export const fileSchema = z
  .strictObject({ path: devicePath.describe('The absolute path on the device.'), ...fields })
  .refine(hasOneSource, needsOneSource);

/** A file in a container image. */
export const containerFileSchema = z
  .strictObject({ path: containerPath.describe('The absolute path in the container.'), ...fields })
  .refine(hasOneSource, needsOneSource);

/** A file that only the build uses. */
export const contentSchema = z
  .strictObject({ content: fields.content, base64: fields.base64, source: fields.source })
  .refine(hasOneSource, needsOneSource);

export type RecipeFile = z.infer<typeof fileSchema>;

/** Returns the content of a file whose `source` has been read already (resolve.ts). */
export function contentOf({ content, base64 }: FileContent): Uint8Array {
  return content === undefined ? Buffer.from(base64 ?? '', 'base64') : Buffer.from(content);
}
