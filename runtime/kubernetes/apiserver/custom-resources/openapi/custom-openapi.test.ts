/**
 * Checks the OpenAPI documents of custom resources. Client generators and all versions of kubectl read them.
 */
import t from 'tap';
import { until } from '../../../../testing/until.ts';
import { openServer } from '../../http/testing/open-server.ts';
import { groupVersionsOf, resourcesOf } from '../definition.ts';
import { makeOpenApi } from './custom-openapi.ts';

t.setTimeout(60_000);

// biome-ignore lint/suspicious/noExplicitAny: documents of any form.
type Json = any;

const definition = (plural: string, kind: string, scope: string, schema: object) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.stable.ex.io` },
  spec: {
    group: 'stable.ex.io',
    scope,
    names: { plural, kind },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: schema },
        subresources: { status: {}, scale: { specReplicasPath: '.spec.n', statusReplicasPath: '.status.n' } },
      },
    ],
  },
});

t.test('the OpenAPI documents of custom resources are as complete as those of built-in ones', async (t) => {
  const server = await openServer(t);
  const keeps = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  for (const body of [
    definition('kites', 'Kite', 'Namespaced', {
      type: 'object',
      properties: {
        spec: { type: 'object' },
        template: { ...keeps, 'x-kubernetes-embedded-resource': true },
      },
    }),
    definition('islands', 'Island', 'Cluster', keeps),
  ]) {
    const made = await server.ask('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      body,
    });
    t.equal(made.code, 201, made.text);
  }
  const get = async (path: string, accept = 'application/json'): Promise<Buffer> =>
    (await server.ask('GET', path, { headers: { accept } })).bytes;
  let third: Json = {};
  for (let tries = 0; tries < 100 && Object.keys(third.paths ?? {}).length < 9; tries += 1) {
    await new Promise((resolve) => setTimeout(resolve, 50));
    const answer = await server.ask('GET', '/openapi/v3/apis/stable.ex.io/v1');
    if (answer.code === 200) third = JSON.parse(answer.text);
  }
  const many = third.paths['/apis/stable.ex.io/v1/namespaces/{namespace}/kites'];
  const ref = { schema: { $ref: '#/components/schemas/io.ex.stable.v1.Kite' } };
  t.match(many.post, {
    description: 'create an object of kind Kite',
    operationId: 'createStableExIoV1NamespacedKite',
    tags: ['stableExIo_v1'],
    requestBody: { content: { 'application/json': ref, 'application/yaml': ref }, required: true },
    responses: { 200: Object, 201: Object, 202: Object, 401: Object },
  });
  t.equal(many.get.parameters.length, 11);
  t.same(
    many.parameters.map((one: Json) => one.name),
    ['namespace', 'pretty'],
  );
  t.equal(many.delete.operationId, 'deleteStableExIoV1CollectionNamespacedKite');
  const one = third.paths['/apis/stable.ex.io/v1/islands/{name}'];
  t.match(one.get, { description: 'read an object of kind Island', operationId: 'readStableExIoV1Island' });
  t.match(one.delete, { description: 'delete an object of kind Island' });
  const status = '#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.Status';
  t.equal(one.delete.responses['200'].content['application/json'].schema.$ref, status);
  t.same(Object.keys(one.patch.requestBody.content).sort(), [
    'application/apply-patch+yaml',
    'application/json-patch+json',
    'application/merge-patch+json',
  ]);
  const scale = third.paths['/apis/stable.ex.io/v1/namespaces/{namespace}/kites/{name}/scale'];
  t.equal(scale.put.operationId, 'replaceStableExIoV1NamespacedKiteScale');
  const text = JSON.stringify(third);
  const references = new Set(
    [...text.matchAll(/"#\/components\/schemas\/([^"]+)"/g)].map(([, name]) => name),
  );
  const missing = [...references].filter((name) => !(String(name) in third.components.schemas));
  t.same(missing, [], 'the document contains every schema to which it refers');
  t.notMatch(text, /Deployment|AppsV1|protobuf/);

  const { template } = third.components.schemas['io.ex.stable.v1.Kite'].properties;
  t.match(template, { required: ['kind', 'apiVersion'], properties: { metadata: Object } });

  const second = JSON.parse((await get('/openapi/v2')).toString());
  const patch = second.paths['/apis/stable.ex.io/v1/islands/{name}'].patch;
  t.same(patch.consumes.toSorted()[0], 'application/apply-patch+yaml');
  t.match(patch.parameters[0], { name: 'body', in: 'body', required: true });
  const kinds = [{ group: 'stable.ex.io', version: 'v1', kind: 'Island' }];
  t.strictSame(second.definitions['io.ex.stable.v1.Island'], {
    type: 'object',
    'x-kubernetes-group-version-kind': kinds,
  });
  const embedded = second.definitions['io.ex.stable.v1.Kite'].properties.template;
  t.same(Object.keys(embedded).sort(), [
    'type',
    'x-kubernetes-embedded-resource',
    'x-kubernetes-preserve-unknown-fields',
  ]);
  const protobuf = await get('/openapi/v2', 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf');
  for (const name of ['io.ex.stable.v1.Kite', 'io.ex.stable.v1.Island', 'io.k8s.api.core.v1.Pod'])
    t.ok(protobuf.includes(name), `${name} in protobuf`);

  const { spec, ...lakes } = definition('lakes', 'Lake', 'Cluster', keeps);
  await server.ask('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    body: { ...lakes, metadata: { name: 'lakes.b.io' }, spec: { ...spec, group: 'b.io' } },
  });
  await until('lakes are served', async () => (await get('/openapi/v3')).includes('apis/b.io/v1'));
  const parsed = t.capture(JSON, 'parse', JSON.parse);
  const next = await get('/openapi/v2', 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf');
  t.equal(
    parsed().filter(({ args }) => String(args[0]).includes('CRD Swagger')).length,
    1,
    'only the new group is converted',
  );
  t.ok(next.includes('io.b.v1.Lake') && next.includes('io.ex.stable.v1.Kite'));
});

t.test('a changed definition makes only the document of its group again', async (t) => {
  const status = (plural: string) => ({
    acceptedNames: { plural, kind: plural },
    conditions: [{ type: 'Established', status: 'True' }],
  });
  const owners = new Map<object, Json>();
  const serve = (group: string, plural: string, description = '') => {
    const { spec } = definition(plural, plural, 'Cluster', { type: 'object', description });
    const whole: Json = { spec: { ...spec, group }, status: status(plural) };
    const resource = resourcesOf(whole)[0]!;
    owners.set(resource, whole);
    return resource;
  };
  const [kites, lakes, other] = [serve('a.io', 'kites'), serve('a.io', 'lakes'), serve('b.io', 'kites')];
  const rounds = [[kites], [kites, lakes], [kites, serve('a.io', 'lakes', 'new')], [lakes], [kites]].map(
    (own) => makeOpenApi(groupVersionsOf([...own, other]), (resource) => owners.get(resource)),
  );
  t.equal(new Set(rounds.map(([, document]) => document)).size, 1);
  t.equal(new Set(rounds.map(([document]) => document!.hash)).size, 4);
  t.equal(rounds[4]![0]!.hash, rounds[0]![0]!.hash);
});
