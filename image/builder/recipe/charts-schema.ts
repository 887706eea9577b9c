/** The schema of a recipe's Helm charts, kustomizations and manifests. */
import * as z from 'zod';
import { isReference } from '../../../runtime/kubernetes/node/registries/reference.ts';

const label = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, 'must be lower-case letters, digits and hyphens, such as shop');
const file = z.string().min(1);

export function sourceOf({ chart, repository }: { readonly chart: string; readonly repository?: unknown }) {
  if (chart.startsWith('oci://')) return 'registry';
  if (chart.includes('://')) return 'url';
  return repository === undefined ? 'path' : 'repository';
}

const chartSchema = z
  .strictObject({
    name: label.max(53).describe('The name of the release.'),
    chart: file.describe(
      'A folder or archive relative to the recipe, `oci://HOST/PATH`, the URL of an archive, or the chart’s name in `repository`.',
    ),
    repository: z.string().optional().describe('The URL of a chart repository.'),
    version: z
      .string()
      .regex(/^v?\d+\.\d+\.\d+([-+][\w.+-]+)?$/, 'must be one exact version, such as 2.1.0')
      .optional()
      .describe('The chart’s version. Required for a registry or repository.'),
    namespace: label
      .max(63)
      .default('default')
      .describe('The namespace of the release. The cluster creates it.'),
    values: z
      .union([file, z.array(file), z.record(z.string(), z.unknown())], {
        error: 'must be the path of a file, a list of paths, or a map of values',
      })
      .optional()
      .describe('A file with values relative to the recipe, a list of such files, or the values themselves.'),
    hooks: z
      .enum(['run', 'skip', 'apply'])
      .default('run')
      .describe(
        'What happens to install and upgrade hooks. `run` keeps Helm’s order, `skip` leaves them out, and `apply` makes them ordinary objects.',
      ),
    omit: z
      .array(z.string().regex(/^\w+\/.+$/, 'must be a kind and a name, such as Secret/shop'))
      .default([])
      .describe('Objects to leave out, such as `Secret/shop`.'),
    keep: z
      .array(
        z
          .string()
          .regex(
            /^\w+\/\S+( +[^\s,]+)?$/,
            'must be an object and at most one field, such as "Deployment/shop spec.replicas"',
          ),
      )
      .optional()
      .describe(
        'Objects or fields that a site may change, such as `Secret/licence` or `Deployment/shop spec.replicas`.',
      ),
    upgrades: z
      .enum(['as-helm', 'as-install'])
      .optional()
      .describe(
        'With `as-install`, every version is rendered as an installation, and repeats its Jobs. Default: `as-helm`.',
      ),
  })
  .superRefine((item, context) => {
    const refuse = (field: string | null, message: string): void =>
      context.addIssue({ code: 'custom', path: field === null ? [] : [field], message });
    const { chart, repository, version } = item;
    const source = sourceOf(item);
    const noUrl =
      'must be an http or https URL without a login: "helm repo add" saves logins, and a registry is written as chart: oci://HOST/PATH';
    const isUrl = (text: string): boolean => /^https?:\/\/[^/@]+(\/|$)/.test(text) && URL.canParse(text);
    if (repository !== undefined && !isUrl(repository)) refuse('repository', noUrl);
    if (repository !== undefined && !/^\w[\w.-]*$/.test(chart))
      refuse('chart', 'must be only the chart’s name, because "repository" is set');
    if (source === 'url' && !isUrl(chart)) refuse('chart', noUrl);
    if (
      source === 'registry' &&
      !(
        /^oci:\/\/([^/]*[.:][^/]*|localhost)\/[^:@]+$/.test(chart) &&
        isReference(chart.slice('oci://'.length))
      )
    )
      refuse('chart', 'must be oci://HOST/PATH without a tag: the tag belongs into "version"');
    if ((source === 'registry' || source === 'repository') && version === undefined)
      refuse(null, 'needs "version", such as 2.1.0');
  });

export const chartsSchema = z
  .array(chartSchema)
  .superRefine((charts, context) => {
    for (const [index, { name, namespace }] of charts.entries())
      if (charts.findIndex((other) => other.name === name && other.namespace === namespace) < index)
        context.addIssue({
          code: 'custom',
          path: [index, 'name'],
          message: 'another chart in this namespace has this name already',
        });
  })
  .default([])
  .describe('Helm charts. The build renders them with your `helm`, and adds their objects to the manifests.');

export const kustomizeSchema = z
  .array(
    file.refine(
      (text) => !text.includes('://'),
      'must be a folder: name a remote base under "resources" in its kustomization.yaml',
    ),
  )
  .default([])
  .describe(
    'Folders with a `kustomization.yaml`, relative to the recipe. The build adds their objects to the manifests.',
  );

export type RecipeChart = z.infer<typeof chartSchema>;

export const manifestsSchema = z
  .array(
    z.union([z.string().min(1), z.strictObject({ content: z.string() })], {
      error: 'must be the path of a file or folder, or a map with the text: { content: … }',
    }),
  )
  .default([])
  .describe(
    'Kubernetes objects that the cluster creates and keeps up to date by itself. Each item is the path of a YAML or JSON file, or of a folder with such files, relative to the recipe. To give the text inline, use `{ content: … }`. For archives and Git repositories, use `agent.manifests.sources`.',
  );

export type RecipeManifests = z.infer<typeof manifestsSchema>;
