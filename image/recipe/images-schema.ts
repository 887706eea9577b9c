/**
 * The schema of a container image that is part of the appliance image. Such a container image is made from
 * Debian packages, or comes from an archive that another tool has written.
 */
import * as z from 'zod';
import { containerFileSchema } from './file-schema.ts';
import { packageName } from './package-name.ts';

/** The name of the built-in image. Its program keeps the namespaces of each pod alive. */
export const pauseName = 'pause';

/** Returns the reference for an image that is not in any registry. */
export function localReference(name: string): string {
  return `trivet.local/${name}:1`;
}

const nameSchema = z
  .string()
  .regex(
    /^[a-z0-9]+(-[a-z0-9]+)*$/,
    'must be lower-case letters and digits, with single hyphens between them, such as web',
  )
  .max(63)
  .refine((name) => name !== pauseName, 'is the name of a built-in image');

/** The name must include a registry. Otherwise containerd would look for the image at Docker’s registry. */
const referenceSchema = z
  .string()
  .regex(
    /^(localhost|[a-z0-9-]+(\.[a-z0-9-]+)+)(:\d+)?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)+:\w[\w.-]{0,127}$/,
    'must be a complete name with registry and tag, such as registry.example.com/shop:2.1',
  );

const digestSchema = z.string().regex(/^sha256:[0-9a-f]{64}$/, 'must be sha256: and 64 hexadecimal digits');

const forPackages = ['command', 'files', 'environment', 'user'] as const;

export const imageSchema = z
  .strictObject({
    name: nameSchema.describe('The name of the image in this recipe.'),
    reference: referenceSchema
      .optional()
      .describe(
        'The name that pods use, with registry and tag, such as `registry.example.com/shop:2.1`. The default is `trivet.local/NAME:1`.',
      ),
    debian: z
      .array(packageName)
      .min(1)
      .optional()
      .describe('Make the image from these Debian packages and their dependencies.'),
    command: z
      .array(z.string())
      .min(1)
      .optional()
      .describe('The program that containers of this image run, with its arguments. Required with `debian`.'),
    files: z.array(containerFileSchema).optional().describe('Your own files in the image.'),
    environment: z
      .record(z.string().regex(/^[A-Za-z_]\w*$/), z.string())
      .optional()
      .describe('Environment variables.'),
    user: z
      .string()
      .regex(/^\d+(:\d+)?$/, 'must be a number in quotes, such as "1000" or "1000:1000"')
      .optional()
      .describe(
        'The numeric user, and optionally group, that runs the command: `"1000"` or `"1000:1000"`. The default is root.',
      ),
    archive: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Take the image from this OCI archive or layout, relative to the recipe. `docker save` and `podman save --format oci-archive` write such files.',
      ),
    digest: digestSchema
      .optional()
      .describe(
        'The digest that the archive must have. The build writes it into the recipe beside the finished image.',
      ),
  })
  .superRefine((image, context) => {
    const refuse = (field: string | null, message: string): void => {
      context.addIssue({ code: 'custom', path: field === null ? [] : [field], message });
    };
    if ((image.debian === undefined) === (image.archive === undefined))
      refuse(null, 'needs exactly one of "debian" and "archive"');
    else if (image.debian !== undefined) {
      if (image.command === undefined) refuse(null, 'needs "command": the program that its containers run');
      if (image.digest !== undefined) refuse('digest', 'is only for images from an archive');
    } else {
      for (const field of forPackages)
        if (image[field] !== undefined) refuse(field, 'is only for images from Debian packages');
    }
  })
  .transform((image) => ({ ...image, reference: image.reference ?? localReference(image.name) }));

export type RecipeImage = z.infer<typeof imageSchema>;
