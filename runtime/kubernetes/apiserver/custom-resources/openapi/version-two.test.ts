import t from 'tap';
import { withCustomResources } from './version-two.ts';

const plain = {
  swagger: '2.0',
  definitions: { 'io.k8s.Meta': { type: 'object' } },
  paths: { '/api/': { get: {} } },
};
const schema = {
  type: 'object',
  properties: {
    nullable: { type: 'string', nullable: true, default: { oneOf: 'a value' } },
    not: { anyOf: [{ type: 'integer' }, { type: 'string' }], 'x-kubernetes-int-or-string': true },
    metadata: { allOf: [{ $ref: '#/components/schemas/io.k8s.Meta' }] },
  },
};
const content = { 'application/json': { schema: { $ref: '#/components/schemas/io.example.Kite' } } };
const custom = {
  components: { schemas: { 'io.example.Kite': schema, 'io.k8s.Meta': { description: 'another' } } },
  paths: {
    '/apis/example.io/v1/kites': {
      get: {
        parameters: [{ name: 'limit', in: 'query', schema: { type: 'integer' } }],
        responses: { '200': { description: 'OK', content }, '401': { description: 'Unauthorized' } },
        'x-kubernetes-action': 'list',
      },
    },
  },
};

t.test('withCustomResources converts schemas and paths to v2, and replaces no built-in schema', async (t) => {
  const { definitions, paths } = withCustomResources(plain, [custom]) as Record<string, object>;
  t.strictSame(definitions, {
    'io.k8s.Meta': { type: 'object' },
    'io.example.Kite': {
      type: 'object',
      properties: {
        nullable: { default: { oneOf: 'a value' } },
        not: { 'x-kubernetes-int-or-string': true },
        metadata: { $ref: '#/definitions/io.k8s.Meta' },
      },
    },
  });
  t.match(paths, {
    '/api/': { get: Object },
    '/apis/example.io/v1/kites': {
      get: {
        parameters: [{ name: 'limit', in: 'query', type: 'integer' }],
        responses: {
          '200': { description: 'OK', schema: { $ref: '#/definitions/io.example.Kite' } },
          '401': { description: 'Unauthorized' },
        },
        'x-kubernetes-action': 'list',
      },
    },
  });
});

t.test('withCustomResources does not change the document of the built-in resources', async (t) => {
  const before = structuredClone(plain);
  withCustomResources(plain, [custom]);
  t.same(plain, before);
  t.same(withCustomResources(plain, []), plain);
});

t.test('withCustomResources lists no properties for a kind or field that keeps unknown fields', async (t) => {
  const [kinds, keeps] = ['x-kubernetes-group-version-kind', 'x-kubernetes-preserve-unknown-fields'];
  const gvk = [{ group: 'example.io', version: 'v1', kind: 'Kite' }];
  const properties = { a: { type: 'string' } };
  const schemas = {
    whole: { type: 'object', description: 'd', properties, [keeps]: true, [kinds]: gvk },
    part: { type: 'object', properties: { p: { type: 'object', properties, [keeps]: true } } },
  };
  const { definitions } = withCustomResources(plain, [{ components: { schemas } }]) as Record<string, object>;
  t.match(definitions, { part: { properties: { p: { type: 'object', [keeps]: true } } } });
  t.notMatch(definitions, { part: { properties: { p: { properties: {} } } } });
  t.strictSame((definitions as Record<string, object>).whole, { type: 'object', [kinds]: gvk });
});
