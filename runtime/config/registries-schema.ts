/** The schema of `registries`: how nodes reach the registries of container images (docs/registries.md). */
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';

/** The host of the entry whose mirrors apply to all registries without an entry. */
export const anyRegistry = '*';

const hostPattern = /^(\[[0-9a-f:]+\]|[a-z0-9]([a-z0-9.-]{0,240}[a-z0-9])?)(:[1-9]\d{0,4})?$/;
const certificatePattern = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Splits the URL of a mirror; null if it is invalid. `path` is empty, or begins with a slash. */
export function parseMirror(url: string): { scheme: string; host: string; path: string } | null {
  const [, scheme = '', host = '', path = ''] = /^(https?):\/\/([^/]+)((?:\/\w[\w.-]*)*)\/?$/.exec(url) ?? [];
  return isHost(host) ? { scheme, host, path } : null;
}

function isHost(text: string): boolean {
  return hostPattern.test(text) && URL.canParse(`https://${text}`);
}

/** Whether the value of `ca` names a file. Recipes and `trivet config set` replace it by the file's text. */
export function isCaFile(ca: unknown): ca is string {
  return typeof ca === 'string' && ca !== '' && !ca.includes('-----BEGIN');
}

/** Returns why the text cannot be used as `ca`; null if it can. */
export function findCaFault(text: string): string | null {
  if (text.includes('PRIVATE KEY')) return 'contains a private key: give only the certificate of the CA';
  const blocks = text.match(certificatePattern) ?? [];
  if (blocks.length === 0)
    return 'must be a certificate in PEM, which begins with -----BEGIN CERTIFICATE-----';
  try {
    for (const block of blocks) new X509Certificate(block);
    return null;
  } catch {
    return 'has a damaged certificate: copy it again, with its line breaks';
  }
}

/** No field has a default, because the cluster's settings are used as they are written. */
const registrySchema = z.strictObject({
  host: z
    .string()
    .refine(
      (text) => text === anyRegistry || isHost(text),
      'must be a host in lower case as in the names of images, such as docker.io or 192.0.2.5:5000, or "*"',
    )
    .refine((text) => text !== 'index.docker.io', 'must be written as docker.io')
    .describe('The registry or mirror, as `HOST` or `HOST:PORT`. `*` stands for all that have no entry.'),
  mirrors: z
    .array(
      z
        .string()
        .refine(
          (url) => parseMirror(url) !== null,
          'must be a URL in lower case without user and password, such as https://mirror.example.net or http://192.0.2.5:5000/hub',
        ),
    )
    .max(10)
    .optional()
    .describe('URLs that are tried in order before the registry. A path is put before the names of images.'),
  fallback: z.boolean().optional().describe('`false`: use only the mirrors, never the registry itself.'),
  plainHttp: z.boolean().optional().describe('`true`: reach this host without TLS.'),
  ca: z
    .string()
    .optional()
    .describe(
      'A further CA for this host, in PEM. Recipes and `trivet config set` also accept the path of a file.',
    ),
  login: z
    .string()
    .regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/, 'must be the name of a Secret in kube-system')
    .optional()
    .describe('The name of a Secret in `kube-system` with credentials for this host, which all pods use.'),
});

export type Registry = z.infer<typeof registrySchema>;

export const registriesSchema = listOf({ allowsFiles: false });
export const recipeRegistriesSchema = listOf({ allowsFiles: true });

function listOf({ allowsFiles }: { readonly allowsFiles: boolean }) {
  return z
    .array(registrySchema)
    .max(100)
    .superRefine((registries, context) => {
      for (const [index, registry] of registries.entries()) {
        const add = (field: keyof Registry, message: string | null): void => {
          if (message !== null) context.addIssue({ code: 'custom', path: [index, field], message });
        };
        const { host, ca, mirrors = [] } = registry;
        if (registries.findIndex((other) => other.host === host) < index)
          add('host', 'is listed twice: merge the two entries');
        if (ca !== undefined && !(allowsFiles && isCaFile(ca))) add('ca', findCaFault(ca));
        if (ca !== undefined && registry.plainHttp)
          add('plainHttp', 'cannot be combined with "ca": set only one');
        if (registry.fallback === false && mirrors.length === 0)
          add('fallback', 'needs at least one of "mirrors"');
        if (host !== anyRegistry) continue;
        for (const field of ['ca', 'login', 'plainHttp'] as const)
          if (registry[field] !== undefined)
            add(field, 'needs one host, not "*": give the mirror an entry of its own');
      }
    });
}
