/**
 * The rules of a release's trial: the recipe's field `release`. They travel as a ConfigMap among the
 * release's manifests, so sources and fleets have them too.
 */
import * as z from 'zod';

/** The ConfigMap with the rules has this label, and its key `rules` has them as YAML. */
export const rulesLabel = 'trivet/release-rules';

/** The name of the format of recipes and rules. It selects no behaviour. */
export const edition = 2027;
export const editionRule = `must be ${edition}: correct it, or take it out`;

const checkSchema = z.strictObject({
  url: z
    .string()
    .max(500)
    .refine((text) => {
      const url = URL.parse(text);
      if (url === null || !/^https?:$/.test(url.protocol) || url.username || url.password) return false;
      return url.port === '' || serviceIn(url) !== null;
    }, 'must be like http://SERVICE.NAMESPACE.svc:PORT/PATH, or like https://HOST/PATH for the ingress, without a password')
    .describe(
      '`http://SERVICE.NAMESPACE.svc:PORT/PATH` asks a Service. Any other host is asked at the site’s own ingress.',
    ),
  status: z.int().min(200).max(599).optional().describe('The expected status. Default: any from 200 to 299.'),
  contains: z.string().min(1).max(200).optional().describe('A text in the first 64 KiB of the answer.'),
});
export type HttpCheck = z.infer<typeof checkSchema>;

export const releaseSchema = z
  .strictObject({
    undo: z
      .enum(['safe', 'always', 'never'])
      .default('safe')
      .describe(
        'Whether the site returns to the previous release if this one fails. `safe`: only if the previous program then meets no newer data. `always`: in any case, because that program can use such data.',
      ),
    backupFirst: z
      .boolean()
      .default(false)
      .describe(
        '`true`: the release waits until the addon `backup` has saved all PVCs that the manifests use.',
      ),
    // These two have no default, because that would change the stored rules of every release.
    snapshotFirst: z
      .boolean()
      .optional()
      .describe('`true`: the release’s PVCs get snapshots first, for `trivet update rollback --with-data`.'),
    undoData: z
      .boolean()
      .optional()
      .describe(
        '`true`: like `snapshotFirst`, and if the trial fails, the PVCs go back to the snapshots together with the previous release. That discards the writes since the snapshots.',
      ),
    trialSeconds: z
      .int()
      .min(10)
      .max(86_400)
      .default(600)
      .describe('The release fails if it is unhealthy, and has made no progress for this time.'),
    stableSeconds: z
      .int()
      .min(3)
      .max(86_400)
      .default(60)
      .describe('The release passes when it has been healthy for this time without a break.'),
    ignore: z
      .array(
        z
          .string()
          .max(400)
          .regex(/^\S+ \S+$/, 'must be a kind and a name, such as "Job shop/import"'),
      )
      .max(100)
      .default([])
      .describe('Objects whose problems do not fail the release, such as `DaemonSet shop/scanner`.'),
    checks: z
      .array(checkSchema)
      .max(20)
      .default([])
      .describe(
        'Pages that must answer. The site asks them during the trial, and twice a minute afterwards.',
      ),
  })
  .refine(({ undo, undoData }) => !undoData || undo === 'safe', {
    path: ['undoData'],
    message: 'decides how a release is rolled back: remove "undo"',
  });
export type ReleaseRules = z.infer<typeof releaseSchema>;

/** Returns the Service that a URL names; null for any other host. */
export function serviceIn({ hostname }: URL): { readonly name: string; readonly namespace: string } | null {
  const [, name, namespace] = /^([\w-]+)\.([\w-]+)\.svc(\.cluster\.local)?$/.exec(hostname) ?? [];
  return name && namespace ? { name, namespace } : null;
}
