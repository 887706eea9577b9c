/**
 * The schema of a container image that is part of the appliance image. Such a container image is composed of
 * a base and the user's files, or comes complete from a registry, an archive or the user's container engine.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import {
  completeName,
  isReference,
  parseReference,
} from '../../../runtime/kubernetes/node/registries/reference.ts';
import { containerFileSchema, containerPath } from './file-schema.ts';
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

const referenceSchema = z
  .string()
  .refine(
    isReference,
    'must be the name of an image as pods write it, such as registry.example.com/shop:2.1',
  );

const digestSchema = z.string().regex(/^sha256:[0-9a-f]{64}$/, 'must be sha256: and 64 hexadecimal digits');

const folderSchema = z.strictObject({
  path: containerPath.describe('The absolute path in the container.'),
  source: z.string().min(1).describe('The folder, relative to the recipe.'),
  exclude: z
    .array(z.string().min(1))
    .optional()
    .describe('Further files to leave out, as patterns like those of `.dockerignore`.'),
  digest: digestSchema
    .optional()
    .describe(
      'The digest that the folder must have. The build writes it into the recipe beside the finished image.',
    ),
});

const nodeSchema = z.strictObject({
  source: z.string().min(1).describe('The folder with package.json, relative to the recipe.'),
  exclude: folderSchema.shape.exclude,
  digest: folderSchema.shape.digest,
});

const buildSchema = z
  .strictObject({
    context: z.string().min(1).describe('The folder that the engine builds, relative to the recipe.'),
    dockerfile: z
      .string()
      .min(1)
      .optional()
      .describe('The Dockerfile, relative to `context`. The default is `Dockerfile` or `Containerfile`.'),
    dockerfileInline: z.string().min(1).optional().describe('The text of the Dockerfile, instead of a file.'),
    args: z
      .record(z.string().regex(/^[^=\s\0]+$/), z.string())
      .optional()
      .describe('Values for `ARG`. They are not written into the recipe beside the finished image.'),
    target: z.string().min(1).optional().describe('The stage to build. The default is the last one.'),
  })
  .refine(({ dockerfile, dockerfileInline }) => dockerfile === undefined || dockerfileInline === undefined, {
    message: 'has both "dockerfile" and "dockerfileInline": remove one',
  });

export const shipSchema = z
  .array(z.string().min(1))
  .default([])
  .describe(
    'Files and folders that may ship, although they have a private key, are outside of the project’s repository, or are left out by default, like `.env`. Relative to the recipe. Trivet’s own keys and the cluster’s secret never ship.',
  );

export type NodeSource = z.infer<typeof nodeSchema>;
export type BuildSource = z.infer<typeof buildSchema> & {
  /** The absolute paths of a Compose project's secrets and env files. Only Compose sets this and the rest. */
  readonly privateFiles?: readonly string[];
  /** For `RUN --mount=type=secret`, by their IDs. */
  readonly secrets?: Readonly<Record<string, { readonly file?: string; readonly content?: string }>>;
  /** By their names in the Dockerfile: an absolute path, a URL, or an image that has just been built. */
  readonly contexts?: Readonly<
    Record<string, string | { readonly name: string; readonly build: BuildSource }>
  >;
};

/** A container that runs an image. Empty fields leave the image's settings. */
export interface ImageUse {
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly workingDirectory?: string;
  /** The paths of its volumes. */
  readonly mounts: readonly string[];
  /** Whether it may get a variable that changes how Node finds modules. */
  readonly mayChangeResolver?: boolean;
}

/** The facts that resolving adds to an image. They are not fields of a recipe. */
interface Resolved {
  /** The recipe's `strict`, with which every finding stops a build (`containers/checks/findings.ts`). */
  readonly isStrict?: boolean;
  /** The archive of a Node project's packages in the cache, and the hash of what it was installed from. */
  readonly installed?: { readonly inputs: string; readonly digest: string };
  /** Only for a Node project, whose start is checked. */
  readonly uses?: readonly ImageUse[];
}

const completeSources = ['pull', 'archive', 'build'] as const;
const composedSources = ['debian', 'from', 'node'] as const;
const forComposed = ['command', 'files', 'folders', 'environment', 'user', 'workingDirectory'] as const;

export const imageSchema = z
  .strictObject({
    name: nameSchema
      .optional()
      .describe('The name of the image in this recipe. Required, except with `pull`.'),
    pull: referenceSchema
      .optional()
      .describe(
        'Fetch this image from its registry, such as `registry.example.com/shop:2.1`. The lock file records its digest.',
      ),
    reference: referenceSchema
      .optional()
      .describe(
        'The name that pods use, such as `registry.example.com/shop:2.1`. The default is the name in `pull`, or `trivet.local/NAME:1`.',
      ),
    debian: z
      .array(packageName)
      .min(1)
      .optional()
      .describe('Make the image from these Debian packages and their dependencies. With `node`, add them.'),
    from: referenceSchema
      .optional()
      .describe(
        'Make the image from this image of a registry, such as `nginx:1.27`, and your own files. The lock file records its digest.',
      ),
    node: z
      .union([z.string().min(1), nodeSchema])
      .optional()
      .describe(
        'Make the image from the Node project in this folder, relative to the recipe, with the production packages of its package-lock.json.',
      ),
    build: z
      .union([z.string().min(1), buildSchema])
      .optional()
      .describe(
        'Build the Dockerfile in this folder, relative to the recipe, with Docker, Podman or Buildah.',
      ),
    command: z
      .array(z.string())
      .min(1)
      .optional()
      .describe(
        'The program that containers of this image run, with its arguments, like Docker’s ENTRYPOINT. Required with `debian`. The default is that of `from`, or the start script of `node`.',
      ),
    files: z.array(containerFileSchema).optional().describe('Your own files in the image.'),
    folders: z
      .array(folderSchema)
      .optional()
      .describe('Your own folders in the image, such as `node_modules`.'),
    environment: z
      .record(z.string().regex(/^[A-Za-z_]\w*$/), z.string())
      .optional()
      .describe('Environment variables.'),
    user: z
      .string()
      .regex(/^\d+(:\d+)?$/, 'must be a number in quotes, such as "1000" or "1000:1000"')
      .optional()
      .describe(
        'The numeric user, and optionally group, that runs the command: `"1000"` or `"1000:1000"`. The default is root, or the user of `from`.',
      ),
    workingDirectory: z
      .string()
      .regex(/^\/[^\0]*$/, 'must be an absolute path, such as /app')
      .refine((text) => !text.split('/').includes('..'), 'must not contain ..')
      .optional()
      .describe(
        'The directory in which the command starts. The default is `/`, that of `from`, or `/app` with `node`.',
      ),
    archive: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Take the image from this archive or OCI layout, relative to the recipe. `docker save` and `podman save` write such files. They may be compressed.',
      ),
    digest: digestSchema
      .optional()
      .describe(
        'The digest that the archive must have, or that is pulled for `pull` or `from`. The build writes it into the recipe beside the finished image.',
      ),
    contentTag: z
      .string()
      .regex(/^\w[\w.-]*-[0-9a-f]{12}$/, 'is written by the build: remove it')
      .optional()
      .describe(
        'A second tag, by which the manifests name this content. The build writes it into the recipe beside the finished image.',
      ),
  })
  .superRefine((image, context) => {
    const refuse = (field: string | null, message: string): void => {
      context.addIssue({ code: 'custom', path: field === null ? [] : [field], message });
    };
    if (image.name === undefined && image.pull === undefined) refuse(null, 'needs "name", such as web');
    const named = parseReference(image.pull ?? image.from ?? '').digest;
    if (named !== null && (image.digest ?? named) !== named)
      refuse('digest', `differs from the digest in "${image.pull ? 'pull' : 'from'}": remove one`);
    if (![null, image.pull ? named : null].includes(parseReference(image.reference ?? '').digest))
      refuse('reference', 'must have a tag, not a digest');
    if (image.pull !== undefined && image.contentTag !== undefined)
      refuse('contentTag', 'is not for pulled images, which have a digest: remove it');
    const isComposed = composedSources.some((field) => image[field] !== undefined);
    if (completeSources.filter((field) => image[field] !== undefined).length !== (isComposed ? 0 : 1))
      return refuse(null, 'needs exactly one of "pull", "from", "node", "debian", "build" and "archive"');
    if (image.digest !== undefined && (image.pull ?? image.from ?? image.archive) === undefined)
      refuse('digest', 'is only for images from an archive or a registry');
    if (image.debian !== undefined && image.from !== undefined)
      refuse('debian', 'cannot be added to the image in "from": remove one of them, or use "build"');
    else if (image.debian !== undefined && image.node === undefined && image.command === undefined)
      refuse(null, 'needs "command": the program that its containers run');
    const advice = image.pull === undefined ? '' : ': write "from" instead of "pull"';
    for (const field of isComposed ? [] : forComposed)
      if (image[field] !== undefined)
        refuse(field, `is only for images with "debian", "from" or "node"${advice}`);
  })
  .transform(({ node, build, ...image }) => {
    const reference = completeName(image.reference ?? image.pull ?? localReference(image.name!));
    const longForms: { node?: NodeSource; build?: BuildSource } & Resolved = {
      ...(node !== undefined && { node: typeof node === 'string' ? { source: node } : node }),
      ...(build !== undefined && { build: typeof build === 'string' ? { context: build } : build }),
    };
    return { ...image, ...longForms, name: image.name ?? nameFor(reference), reference };
  });

/** The hash tells apart the tags of an image, and the images of different owners. */
function nameFor(reference: string): string {
  const words =
    parseReference(reference)
      .repository.slice(-40)
      .match(/[a-z0-9]+/g) ?? [];
  return [...words, createHash('sha256').update(reference).digest('hex').slice(0, 8)].join('-');
}

export type RecipeImage = z.infer<typeof imageSchema>;

/** Returns the image's name with its `contentTag`, if it has one. */
export function contentNamesOf({ reference, contentTag }: RecipeImage): readonly string[] {
  return contentTag === undefined ? [] : [reference.replace(/[^:]*$/, contentTag)];
}

/** The launchers of npm packages need `env` from coreutils, and start scripts need a shell. */
const nodeBase = ['nodejs', 'ca-certificates', 'coreutils', 'dash'];

/** Returns the Debian packages of an image, without their dependencies. Undefined if it has another base. */
export function debianPackagesOf({ debian, node, from }: RecipeImage): readonly string[] | undefined {
  return node === undefined || from !== undefined ? debian : [...new Set([...nodeBase, ...(debian ?? [])])];
}
