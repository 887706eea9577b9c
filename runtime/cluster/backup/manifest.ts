/** The manifest of a backup says what it contains besides the datastore, and what it lacks. Pure. */
import * as z from 'zod';
import { savedReleaseSchema } from './saved-release.ts';

export const objectName = z.string().regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'is not a valid name');
const claim = { namespace: objectName, name: objectName, uid: z.string() };

/** `digest` is null if no pod has shown it. */
const writingImageSchema = z.object({ image: z.string(), digest: z.string().nullable() });
export type WritingImage = z.infer<typeof writingImageSchema>;

export const savedVolumeSchema = z.object({
  ...claim,
  /** A backup file has one repository for each group of volumes. '' in a bucket or on a disk. */
  folder: z.string().regex(/^\d*$/),
  snapshot: z.string().regex(/^[0-9a-f]{64}$/),
  /** The snapshot has the files in `/volumes/DIRECTORY`. */
  directory: objectName,
  bytes: z.number(),
  /** `idle`: no pod ran. `live`: its pods asked not to be frozen. `torn`: they could not be kept frozen. */
  consistency: z.enum(['idle', 'frozen', 'live', 'torn']),
  frozenSeconds: z.number(),
  /** These fields create the claim again if it was deleted. */
  storageClassName: z.string(),
  accessModes: z.array(z.string()),
  size: z.string(),
  labels: z.record(z.string(), z.string()),
  /** A stored manifest may lack each of the following. */
  node: z.string().optional(),
  files: z.number().optional(),
  isRetained: z.boolean().optional(),
  wasRestored: z.boolean().optional(),
  hasHoles: z.boolean().optional(),
  /** Whether the extended attributes `trusted.*` were read too. */
  isPrivileged: z.boolean().optional(),
  /** The copy has all writes before this time. */
  copiedAt: z.string().optional(),
  /** Whether a pod with the mode `live` has run a command before the copy. */
  hasCommand: z.boolean().optional(),
  /** The images of the claim's workloads that belong to no release. */
  writers: z.array(writingImageSchema).optional(),
});
export type SavedVolume = z.infer<typeof savedVolumeSchema>;

/** The snapshot has one file for each blob, named by its digest. */
export const savedImagesSchema = savedVolumeSchema
  .pick({ folder: true, snapshot: true, bytes: true })
  .extend({ names: z.array(z.string()) });

const omissionSchema = z.object({
  ...claim,
  /** `empty` claims are restored without files. `foreign` volumes are not managed by Trivet. */
  kind: z.enum(['empty', 'foreign', 'failed']),
  /** A clause. */
  reason: z.string(),
  /** A restore drops such a claim, because an empty snapshot would pass for one with files. */
  isSnapshot: z.boolean().optional(),
});
export type Omission = z.infer<typeof omissionSchema>;

/** A further kind of content gets a list of its own here, and a line in `snapshotsOf`. */
export const manifestSchema = z.object({
  volumes: z.array(savedVolumeSchema),
  /** The loaded images, in one entry or none. */
  images: z.array(savedImagesSchema).default([]),
  leftOut: z.array(omissionSchema),
  /** Other failures, as clauses. */
  problems: z.array(z.string()),
  /** Facts that leave the backup complete, as clauses. */
  notes: z.array(z.string()).optional(),
  /** The releases that were applied when the last volume was saved. */
  releases: z.array(savedReleaseSchema).optional(),
});
export type Manifest = z.infer<typeof manifestSchema>;

export function joinManifests(parts: readonly Partial<Manifest>[]): Manifest {
  return {
    volumes: parts.flatMap(({ volumes = [] }) => volumes),
    images: parts.flatMap(({ images = [] }) => images),
    leftOut: parts.flatMap(({ leftOut = [] }) => leftOut),
    problems: parts.flatMap(({ problems = [] }) => problems),
    notes: parts.flatMap(({ notes = [] }) => notes),
  };
}

/** The snapshots that must be kept as long as the backup. */
export function snapshotsOf({ volumes, images }: Manifest): readonly string[] {
  return [...new Set([...volumes, ...images].map(({ snapshot }) => snapshot))];
}

export function claimKey({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
  return `${namespace}/${name}`;
}

export const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

export interface SourceFacts {
  /** Missing for a file. */
  readonly id?: string;
  readonly madeAt: string;
  readonly bytes: number;
}

export function describeSource({ id, madeAt, bytes }: SourceFacts): string {
  return `the backup${id ? ` ${id}` : ''}${madeAt && ` of ${madeAt}`} (${megabytes(bytes)})`;
}

/** Returns the reasons why a backup is incomplete, as clauses. */
export function faultsOf({ volumes, leftOut, problems }: Manifest): readonly string[] {
  const torn =
    'was copied while it changed, so a database may not start with it: raise freezeSeconds of the addon backup';
  return [
    ...leftOut.flatMap((one) => (one.kind === 'failed' ? `${claimKey(one)} is missing: ${one.reason}` : [])),
    ...volumes.flatMap((one) => (one.consistency === 'torn' ? `${claimKey(one)} ${torn}` : [])),
    ...problems,
  ].map((text) => text.replace(/\.$/, ''));
}

/** Like `faultsOf`, but only for the chosen claims. @param isChosen gets `NAMESPACE/NAME` */
export function faultsOfClaims(manifest: Manifest, isChosen: (key: string) => boolean): readonly string[] {
  const volumes = manifest.volumes.filter((one) => isChosen(claimKey(one)));
  const leftOut = manifest.leftOut.filter((one) => isChosen(claimKey(one)));
  return faultsOf({ volumes, leftOut, images: [], problems: [] });
}

/** Throws an error that says why the backup lacks the claim. */
export function findSavedVolume({ volumes, leftOut }: Manifest, key: string): SavedVolume {
  const found = volumes.find((one) => claimKey(one) === key);
  if (found !== undefined) return found;
  const reason =
    leftOut.find((one) => claimKey(one) === key)?.reason ??
    `it has ${volumes.map(claimKey).join(', ') || 'no volumes'}`;
  throw new Error(`The backup does not have the PVC ${key} (${reason}): choose another PVC or backup.`);
}
