/** The schema of `kernel.drivers`: drivers from outside the kernel (docs/drivers.md). */
import * as z from 'zod';
import { digestPattern } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { packageName } from './package-name.ts';

const folderSchema = z.strictObject({
  source: z
    .string()
    .min(1)
    .describe('The folder with a `dkms.conf`, or with a `Kbuild` or `Makefile`. Relative to the recipe.'),
  digest: z
    .string()
    .regex(digestPattern, 'must be sha256: and 64 hexadecimal digits')
    .optional()
    .describe(
      'The digest that the folder must have. The build writes it into the recipe beside the finished image.',
    ),
});

const rule = 'must be a DKMS package of Debian, such as v4l2loopback-dkms, or { source: FOLDER }';

export const driversSchema = z
  .array(
    z.union([z.string().refine((name) => packageName.safeParse(name).success, rule), folderSchema], rule),
  )
  .default([])
  .describe(
    'Drivers from outside the kernel, which the build compiles and signs: DKMS packages of Debian, or folders of sources.',
  );

export type DriverFolder = z.infer<typeof folderSchema>;
export type RecipeDriver = string | DriverFolder;
