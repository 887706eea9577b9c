/**
 * Refuses the readers of `read-path.ts` in product code. A wrong string path compiles and reads an empty
 * value, so objects that the API server has validated are read through their generated types.
 */
import type { SourceFile } from './sources.ts';

const kubernetes = 'runtime/kubernetes';
const components = 'runtime/components';

/** Files and folders that read input which nothing has validated, or kinds without a generated type. */
const permitted: readonly string[] = [
  // The API server validates what the others read. Its admission plugins also see custom resources.
  `${kubernetes}/apiserver/`,
  // Admission plugins call it with pods that are not validated yet.
  `${kubernetes}/api/named-devices.ts`,
  // The API server passes on the answers of aggregated servers without validating them.
  `${kubernetes}/client/answers.ts`,
  `${kubernetes}/client/discover.ts`,
  `${kubernetes}/client/lists.ts`,
  `${components}/autoscaler/read-metrics.ts`,
  // These rules also apply to manifests that are not applied yet, and to those in Helm's records.
  `${kubernetes}/controllers/volumes/copy-marks.ts`,
  `${kubernetes}/controllers/writers/claim-use.ts`,
  `${kubernetes}/controllers/writers/helm-upgrades.ts`,
  `${kubernetes}/controllers/writers/one-writer.ts`,
  `${kubernetes}/controllers/writers/service-calls.ts`,
  `${components}/certificates/wanted-secrets.ts`,
  `${components}/fast-failover.ts`,
  // A source, or a recipe that is not strict, can bring manifests of any shape.
  `${components}/manifests/`,
  'image/builder/application/',
  // Users write recipes, and the files package.json of their projects.
  'image/builder/containers/node/follow-imports.ts',
  'image/builder/recipe/parse.ts',
  'image/builder/secrets/require-no-secrets.ts',
  // A request of a fleet can name any kind, also a custom one.
  `${components}/fleet/requests/find-objects.ts`,
  // The protected paths of an HTTPRoute must be found even if the route was refused as invalid.
  `${components}/ingress/routes/http-barriers.ts`,
  // ACME servers, other CNI plugins and the authors of a fleet's folders write this input.
  `${components}/certificates/acme/`,
  `${kubernetes}/node/network/plugin-list.ts`,
  'image/fleet/sites/',
];

/** Returns one sentence for each file that imports the readers and is not listed. */
export function checkStringPaths(sources: readonly SourceFile[]): string[] {
  return sources
    .filter(({ path }) => !/\.test\.tsx?$|\b(testing|tests)\/|^image\/dev\//.test(path))
    .filter(({ path }) => !permitted.some((place) => path.startsWith(place)))
    .filter(({ text }) => /\/read-path\.ts'/.test(text))
    .map(
      ({ path }) =>
        `${path} reads by string paths: use the types in ${kubernetes}/api/schemas/generated/types/`,
    );
}
