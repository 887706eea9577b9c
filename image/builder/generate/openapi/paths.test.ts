import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { openApiV2, unpacked } from '../../../../runtime/kubernetes/api/schemas/openapi.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { provideSources } from '../sources.ts';
import type { Swagger } from './document.ts';
import { documentOf } from './paths.ts';

const read = (): Swagger => JSON.parse(unpacked(openApiV2('json')).toString());
const newerThan130 = ['ignoreStoreReadErrorWithClusterBreakingPotential', 'stream', 'shardSelector'];

/** Returns the paths with resolved parameters, and without descriptions. */
function factsOf({ paths, parameters }: Swagger): Record<string, unknown> {
  const replace = (key: string, value: { $ref?: string; name?: string }[]) => {
    if (key !== 'parameters') return key === 'description' ? undefined : value;
    const all = value.map((one) => (one.$ref ? parameters[one.$ref.split('/')[2]!]! : one));
    return all.filter(({ name }) => !newerThan130.includes(name!));
  };
  return JSON.parse(JSON.stringify(paths, replace));
}

t.test('the paths that Kubernetes 1.30 has published for the same groups are unchanged', async (t) => {
  const sources = await provideSources(openCache(), { offline: false });
  const [ours, theirs] = [factsOf(read()), factsOf(JSON.parse(readFileSync(sources.swagger, 'utf8')))];
  const documents = new Set(Object.keys(ours).map(documentOf));
  const paths = Object.keys(theirs).filter((path) => documents.has(documentOf(path)));
  t.same(
    Object.keys(ours).filter((one) => one in theirs),
    paths,
  );
  const path = paths.find((one) => !isDeepStrictEqual(ours[one], theirs[one])) ?? paths[0]!;
  t.strictSame(ours[path], theirs[path], path);
});

t.test('the newer paths and fields are there, with descriptions', async (t) => {
  const { paths, definitions } = read();
  t.hasProps(paths, [
    '/api/v1/namespaces/{namespace}/pods/{name}/resize',
    '/apis/resource.k8s.io/v1/deviceclasses',
  ]);
  const { properties } = definitions['io.k8s.api.core.v1.Container']!;
  t.match(properties?.restartPolicyRules?.description, /rules/);
  t.match(properties?.imagePullPolicy?.description, /\n\nPossible enum values/);
  const undescribed = Object.keys(definitions).filter((name) => !definitions[name]?.description);
  t.ok(undescribed.length < 10, undescribed.join(' '));
});
