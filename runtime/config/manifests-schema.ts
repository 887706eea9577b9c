/**
 * The archives and Git repositories from which the cluster fetches manifests
 * (`runtime/components/manifests/`).
 */
import * as z from 'zod';

const maxSources = 10;

const urlSchema = z
  .url({ protocol: /^https?$/, error: 'must be an http or https URL' })
  .max(1_000)
  .refine((text) => {
    const url = URL.parse(text);
    return url === null || url.username + url.password === '';
  }, 'must not contain a user or password, because settings are shown and logged: put them into a Secret, and name it in "login"');

const refSchema = z.string().regex(/^[^\s~^:?*[\\]{1,200}$/, 'must be a name such as main or v1.2');

const signerSchema = z
  .string()
  .regex(
    /^(ssh-ed25519|ecdsa-sha2-nistp256|ssh-rsa) AAAA[A-Za-z0-9+/]{60,}={0,2}( .*)?$/,
    'must be the line in a public SSH key file, which begins with ssh-ed25519, ecdsa-sha2-nistp256 or ssh-rsa',
  );

const sourceFields = z.strictObject({
  name: z
    .string()
    .regex(
      /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/,
      'must be 1 to 40 lower-case letters, digits or hyphens, and start and end with a letter or digit',
    )
    .describe('The name of the source. Its inventory is the ConfigMap `kube-system/trivet-manifests-NAME`.'),
  archive: urlSchema
    .optional()
    .describe('The URL of a .tar.gz or .tar file. It needs `sha256` or `signers`.'),
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/, 'must be the 64 digits that sha256sum prints')
    .optional()
    .describe('The SHA-256 of the archive.'),
  git: urlSchema
    .optional()
    .describe('The URL of a Git repository. It needs `commit`, or `signers` with `branch` or `tag`.'),
  commit: z
    .string()
    .regex(/^[0-9a-f]{40}$/, 'must be all 40 digits of a commit, as "git rev-parse HEAD" prints them')
    .optional()
    .describe('The commit to apply.'),
  branch: refSchema.optional().describe('The branch to follow. Its newest commit must be signed.'),
  tag: refSchema.optional().describe('The tag to follow. The tag or its commit must be signed.'),
  signers: z
    .array(signerSchema)
    .min(1, 'must have at least one key')
    .max(20)
    .optional()
    .describe('Public SSH keys. One of them must have signed the archive, commit or tag.'),
  folder: z
    .string()
    .max(500)
    .refine((text) => !text.split('/').includes('..'), 'must be a path without "..", such as sites/kitchen')
    .optional()
    .describe(
      'The folder with the manifests, in the archive or repository. By default, all folders are read.',
    ),
  login: z
    .string()
    .regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/, 'must be the name of a Secret in kube-system')
    .optional()
    .describe('The name of a Secret in `kube-system` with the `username` and `password` for the server.'),
  pollSeconds: z
    .int()
    .min(5)
    .max(604_800)
    .default(300)
    .describe('The time between two checks for a new version. A pinned source is fetched only once.'),
});

export type ManifestSource = z.infer<typeof sourceFields>;

const sourceSchema = sourceFields.superRefine((source, context) => {
  const message = faultOf(source);
  if (message !== null) context.addIssue({ code: 'custom', message });
});

export const sourcesSchema = z
  .array(sourceSchema)
  .max(maxSources)
  .refine(
    (list) => new Set(list.map(({ name }) => name)).size === list.length,
    'gives two sources the same name',
  );

export const manifestSettingsSchema = z.strictObject({
  sources: sourcesSchema
    .default([])
    .describe('Archives and Git repositories with Kubernetes objects that the cluster keeps applied.'),
});

/** Returns the sources that `trivet config set` has set; null if the setting is missing or invalid. */
export function sourcesSetIn(settings: Readonly<Record<string, unknown>>): readonly ManifestSource[] | null {
  return sourcesSchema.safeParse(settings['manifests.sources']).data ?? null;
}

function faultOf(source: ManifestSource): string | null {
  if ((source.archive === undefined) === (source.git === undefined))
    return 'needs either "archive: URL" or "git: URL"';
  return source.git === undefined ? faultOfArchive(source) : faultOfRepository(source);
}

function faultOfArchive({ sha256, signers, commit, branch, tag }: ManifestSource): string | null {
  if ((commit ?? branch ?? tag) !== undefined)
    return 'is an archive, which has no commit, branch or tag: leave that field out';
  if (sha256 === undefined && signers === undefined)
    return 'is neither pinned nor signed: add "sha256:" with the output of sha256sum, or "signers:" with the public SSH keys that sign the archive';
  return sha256 !== undefined && signers !== undefined
    ? 'has both sha256 and signers: keep one of them'
    : null;
}

function faultOfRepository({ sha256, signers, commit, branch, tag }: ManifestSource): string | null {
  if (sha256 !== undefined) return 'is a repository, which has no sha256: pin it with "commit:"';
  if (commit !== undefined)
    return (branch ?? tag ?? signers) === undefined
      ? null
      : 'is pinned to a commit: leave out branch, tag and signers, or leave out commit';
  if (signers === undefined)
    return 'is neither pinned nor signed: add "signers:" with the public SSH keys that sign the commits of a branch or tag, or name only a "commit:"';
  return (branch === undefined) === (tag === undefined) ? 'needs either "branch:" or "tag:"' : null;
}
