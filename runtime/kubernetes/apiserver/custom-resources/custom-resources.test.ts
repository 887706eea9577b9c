/** Tests custom resources through the API: their definition, and the whole life of their objects. */
import t, { type Test } from 'tap';
import { empty } from '../../../testing/empty.ts';
import { openServer } from '../http/testing/open-server.ts';

const base = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

const schema = {
  type: 'object',
  required: ['spec'],
  properties: {
    spec: {
      type: 'object',
      required: ['size'],
      properties: {
        size: { type: 'integer', minimum: 1, maximum: 10 },
        color: { type: 'string', enum: ['red', 'green'], default: 'red' },
        name: { type: 'string', maxLength: 5, pattern: '^[a-z]*$' },
        port: { 'x-kubernetes-int-or-string': true },
        free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
        tags: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
        parts: {
          type: 'array',
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['name'],
          items: {
            type: 'object',
            required: ['name'],
            properties: { name: { type: 'string' }, weight: { type: 'number', default: 1 } },
          },
        },
      },
      'x-kubernetes-validations': [
        { rule: "self.color != 'green' || self.size > 3", message: 'green ones are large' },
        { rule: 'self.size >= oldSelf.size', messageExpression: "'cannot shrink to %d'.format([self.size])" },
      ],
    },
    status: { type: 'object', properties: { size: { type: 'integer' }, selector: { type: 'string' } } },
  },
};

const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.ex.io' },
  spec: {
    group: 'ex.io',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget', shortNames: ['wd'], categories: ['all'] },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: schema },
        subresources: {
          status: {},
          scale: {
            specReplicasPath: '.spec.size',
            statusReplicasPath: '.status.size',
            labelSelectorPath: '.status.selector',
          },
        },
        selectableFields: [{ jsonPath: '.spec.color' }],
        additionalPrinterColumns: [
          { name: 'Size', type: 'integer', jsonPath: '.spec.size' },
          { name: 'Part', type: 'string', jsonPath: '.spec.parts[?(@.name=="a")].weight', priority: 1 },
        ],
      },
    ],
  },
};

const widgets = '/apis/ex.io/v1/namespaces/d/widgets';
const widget = (name: string, spec: object) => ({
  apiVersion: 'ex.io/v1',
  kind: 'Widget',
  metadata: { name },
  spec,
});

type Server = Awaited<ReturnType<typeof openServer>>;

/** Repeats a GET until `fits` accepts the reply. Throws after about 30 seconds. */
async function soon(server: Server, path: string, fits: (reply: { code: number; text: string }) => boolean) {
  for (let tries = 0; tries < 3000; tries += 1) {
    const reply = await server.ask('GET', path);
    if (fits(reply)) return reply;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`${path} has not returned the expected reply within 30 seconds`);
}

async function define(t: Test, server: Server, of: object = definition, path = widgets) {
  const made = await server.ask('POST', base, { body: of });
  t.equal(made.code, 201, made.text);
  await soon(server, path, ({ code }) => code === 200);
}

function messageOf(text: string): string {
  return (JSON.parse(text) as { message: string }).message;
}

t.test('an established definition serves objects with defaults, tables and field selectors', async (t) => {
  const server = await openServer(t);
  const { ask } = server;
  t.equal((await ask('GET', widgets)).code, 404);
  await define(t, server);
  t.match(JSON.parse((await ask('GET', `${base}/widgets.ex.io`)).text), {
    spec: { names: { singular: 'widget', listKind: 'WidgetList' }, conversion: { strategy: 'None' } },
    status: {
      acceptedNames: { plural: 'widgets', kind: 'Widget' },
      storedVersions: ['v1'],
      conditions: [
        { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts' },
        { type: 'Established', status: 'True', reason: 'InitialNamesAccepted' },
      ],
    },
  });
  const found = JSON.parse((await ask('GET', '/apis/ex.io/v1')).text) as { resources: object[] };
  t.match(found.resources, [{ name: 'widgets', shortNames: ['wd'] }, Object, Object]);

  const spec = { size: 2, port: 'http', free: { x: { y: 1 } }, lost: 1, parts: [{ name: 'a' }] };
  const made = await ask('POST', widgets, { body: widget('a', spec) });
  t.equal(made.code, 201, made.text);
  t.equal(made.headers.warning, '299 - "unknown field \\"spec.lost\\""');
  const object = JSON.parse(made.text) as {
    spec: object;
    metadata: { generation: number; managedFields: object[] };
  };
  t.same(object.spec, {
    size: 2,
    port: 'http',
    free: { x: { y: 1 } },
    color: 'red',
    parts: [{ name: 'a', weight: 1 }],
  });
  t.equal(object.metadata.generation, 1);
  t.match(object.metadata.managedFields, [
    { fieldsV1: { 'f:spec': { 'f:parts': { 'k:{"name":"a"}': Object }, 'f:size': empty } } },
  ]);

  const table = await ask('GET', widgets, {
    headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
  });
  t.has(JSON.parse(table.text), {
    columnDefinitions: [{ name: 'Name' }, { name: 'Size', type: 'integer' }, { name: 'Part', priority: 1 }],
    rows: [{ cells: ['a', 2, '1'] }],
  });
  t.match(JSON.parse((await ask('GET', `${widgets}?fieldSelector=spec.color%3Dred`)).text), {
    items: [Object],
  });
  t.same(JSON.parse((await ask('GET', `${widgets}?fieldSelector=spec.color%3Dgreen`)).text).items, []);
  for (const query of ['', '?pretty=1']) {
    const { items } = JSON.parse((await ask('GET', widgets + query)).text);
    t.match(items[0], { apiVersion: 'ex.io/v1', kind: 'Widget' }, 'the items have an apiVersion and a kind');
  }
  t.match(await ask('GET', `${widgets}?fieldSelector=spec.size%3D2`), {
    code: 400,
    text: /field label not supported: spec.size/,
  });
  t.same(server.faults, []);
});

t.test('invalid objects get the messages of kube-apiserver, and requests for protobuf get 406', async (t) => {
  const server = await openServer(t);
  const { ask } = server;
  await define(t, server);
  const blocked =
    '<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';
  for (const [spec, sentence] of [
    [{ size: 0 }, 'spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1'],
    [{ size: 11 }, 'spec.size: Invalid value: 11: spec.size in body should be less than or equal to 10'],
    [
      { size: 'x' },
      `[spec.size: Invalid value: "string": spec.size in body must be of type integer: "string", .spec.size: Invalid value: 0: .spec.size accessor error: x is of the type string, expected int64, ${blocked}]`,
    ],
    [{}, `[spec.size: Required value, ${blocked}]`],
    [
      { size: 1, color: 'blue' },
      `[spec.color: Unsupported value: "blue": supported values: "red", "green", ${blocked}]`,
    ],
    [{ size: 1, name: 'toolong' }, `[spec.name: Too long: may not be more than 5 bytes, ${blocked}]`],
    [{ size: 1, name: 'A' }, `spec.name: Invalid value: "A": spec.name in body should match '^[a-z]*$'`],
    [
      { size: 1, port: true },
      `[spec.port: Invalid value: "boolean": spec.port in body must be of type integer,string: "boolean", ${blocked}]`,
    ],
    [{ size: 1, tags: ['a', 'a'] }, 'spec.tags[1]: Duplicate value: "a"'],
    [{ size: 1, parts: [{ name: 'a' }, { name: 'a' }] }, 'spec.parts[1]: Duplicate value: {"name":"a"}'],
    [{ size: 1, color: 'green' }, 'spec: Invalid value: green ones are large'],
  ] as const) {
    const reply = await ask('POST', widgets, { body: widget('a', spec) });
    t.equal(reply.code, 422, reply.text);
    t.equal(messageOf(reply.text), `Widget.ex.io "a" is invalid: ${sentence}`);
  }
  const strict = await ask('POST', `${widgets}?fieldValidation=Strict`, {
    body: widget('a', { size: 1, x: 1 }),
  });
  t.match(strict, { code: 400, text: /strict decoding error: unknown field ..spec.x/ });
  const protobuf = { accept: 'application/vnd.kubernetes.protobuf' };
  t.equal((await ask('GET', widgets, { headers: protobuf })).code, 406);
  t.same(server.faults, []);
});

t.test('custom objects can be patched, scaled, applied and deleted', async (t) => {
  const server = await openServer(t);
  const { ask } = server;
  await define(t, server);
  t.equal((await ask('POST', widgets, { body: widget('a', { size: 2 }) })).code, 201);
  const patch = (type: string, body: unknown, path = `${widgets}/a`) =>
    ask('PATCH', path, { body, headers: { 'content-type': type } });
  t.match(await patch('application/strategic-merge-patch+json', {}), { code: 415 });
  const merged = await patch('application/merge-patch+json', { spec: { size: 3 }, status: { size: 9 } });
  t.match(JSON.parse(merged.text), { spec: { size: 3 }, metadata: { generation: 2 } });
  t.notOk('status' in JSON.parse(merged.text));
  const shrunk = await patch('application/merge-patch+json', { spec: { size: 2 } });
  t.equal(messageOf(shrunk.text), 'Widget.ex.io "a" is invalid: spec: Invalid value: cannot shrink to 2');
  t.match(await patch('application/json-patch+json', [{ op: 'replace', path: '/spec/size', value: 4 }]), {
    code: 200,
  });
  const status = await patch(
    'application/merge-patch+json',
    { status: { size: 4, selector: 'a=b' }, spec: { size: 9 } },
    `${widgets}/a/status`,
  );
  t.match(JSON.parse(status.text), { spec: { size: 4 }, status: { size: 4 }, metadata: { generation: 3 } });
  const scaled = await patch('application/merge-patch+json', { spec: { replicas: 5 } }, `${widgets}/a/scale`);
  t.match(JSON.parse(scaled.text), {
    kind: 'Scale',
    spec: { replicas: 5 },
    status: { replicas: 4, selector: 'a=b' },
  });
  const apply = (body: object, manager: string, force = '') =>
    patch('application/apply-patch+yaml', body, `${widgets}/b?fieldManager=${manager}${force}`);
  const applied = await apply(widget('b', { size: 5, parts: [{ name: 'x', weight: 2 }] }), 'one');
  t.equal(applied.code, 201, applied.text);
  const conflict = await apply(widget('b', { size: 6 }), 'two');
  t.equal(conflict.code, 409);
  t.match(JSON.parse(conflict.text), { details: { causes: [{ field: '.spec.size' }] } });
  const both = await apply(widget('b', { size: 5, parts: [{ name: 'y' }] }), 'two');
  t.has(JSON.parse(both.text), {
    spec: {
      parts: [
        { name: 'x', weight: 2 },
        { name: 'y', weight: 1 },
      ],
    },
  });
  t.match(await apply(widget('b', { nothing: 5 }), 'two'), {
    code: 500,
    text: /field not declared in schema/,
  });
  t.match(await ask('DELETE', `${widgets}/b`), { code: 200 });
  t.same(server.faults, []);
});

t.test('deleting a definition deletes its objects', async (t) => {
  const server = await openServer(t);
  const { ask } = server;
  await define(t, server);
  t.equal((await ask('POST', widgets, { body: widget('a', { size: 2 }) })).code, 201);
  const held = { ...widget('b', { size: 2 }), metadata: { name: 'b', finalizers: ['wait.ex.io'] } };
  const warned = await ask('POST', widgets, { body: held });
  t.equal(warned.code, 201, warned.text);
  t.match(
    warned.headers.warning,
    /metadata\.finalizers: \\"wait\.ex\.io\\": prefer a domain-qualified finalizer name/,
  );
  const deleted = await ask('DELETE', `${base}/widgets.ex.io`);
  t.match(JSON.parse(deleted.text), {
    metadata: { finalizers: ['customresourcecleanup.apiextensions.k8s.io'] },
    status: {
      conditions: [
        Object,
        Object,
        { type: 'Terminating', status: 'True', reason: 'InstanceDeletionPending' },
      ],
    },
  });
  await soon(server, `${widgets}/a`, ({ code }) => code === 404);
  t.equal(
    (await ask('POST', widgets, { body: widget('c', { size: 2 }) })).code,
    405,
    'no object can be created while the definition is being deleted',
  );
  const going = await ask('GET', `${base}/widgets.ex.io`);
  t.equal(going.code, 200, 'the definition remains while an object has a finalizer');
  const { metadata, ...others } = JSON.parse(going.text) as { metadata: object };
  const labelled = await ask('PUT', `${base}/widgets.ex.io`, {
    body: { ...others, metadata: { ...metadata, labels: { a: 'b' } } },
  });
  t.equal(
    labelled.code,
    200,
    'the definition can be updated, although the name of its finalizer contains no slash',
  );
  await server.store.transact({
    compare: [],
    success: [{ operation: 'delete', key: Buffer.from('/registry/ex.io/widgets/d/b') }],
  });
  await soon(server, `${base}/widgets.ex.io`, ({ code }) => code === 404);
  await soon(server, '/apis/ex.io/v1', ({ code }) => code === 404);
  t.same(server.faults, []);
});

t.test('deleting a definition deletes its objects even if none of its versions is served', async (t) => {
  const server = await openServer(t);
  const { ask, store } = server;
  await define(t, server);
  t.equal((await ask('POST', widgets, { body: widget('a', { size: 2 }) })).code, 201);
  const patch = [{ op: 'replace', path: '/spec/versions/0/served', value: false }];
  const headers = { 'content-type': 'application/json-patch+json' };
  const changed = await ask('PATCH', `${base}/widgets.ex.io`, { body: patch, headers });
  t.equal(changed.code, 200, changed.text);
  await soon(server, widgets, ({ code }) => code === 404);
  await ask('DELETE', `${base}/widgets.ex.io`);
  await soon(server, `${base}/widgets.ex.io`, ({ code }) => code === 404);
  const key = Buffer.from('/registry/ex.io/widgets/d/a');
  t.same((await store.range({ key })).items, []);
});

t.test('a definition never serves or deletes objects of a built-in resource', async (t) => {
  const server = await openServer(t);
  const { ask } = server;
  const group = 'apiregistration.k8s.io';
  const services = `/apis/${group}/v1/apiservices`;
  const service = {
    metadata: { name: 'v1.ex.io' },
    spec: { group: 'ex.io', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 },
  };
  t.equal((await ask('POST', services, { body: service })).code, 201);
  const name = `apiservices.${group}`;
  const annotations = { 'api-approved.kubernetes.io': 'unapproved, for this test' };
  const [version] = definition.spec.versions;
  const names = { plural: 'apiservices', kind: 'APIService' };
  const spec = { ...definition.spec, group, names, scope: 'Cluster', versions: [{ ...version, name: 'v9' }] };
  const made = await ask('POST', base, { body: { ...definition, metadata: { name, annotations }, spec } });
  t.equal(made.code, 201, made.text);
  await soon(server, `${base}/${name}`, ({ text }) => text.includes('"Established"'));
  t.equal((await ask('GET', `/apis/${group}/v9/apiservices`)).code, 404);
  await ask('DELETE', `${base}/${name}`);
  await soon(server, `${base}/${name}`, ({ code }) => code === 404);
  t.equal((await ask('GET', `${services}/v1.ex.io`)).code, 200);
});

t.test('watches end when the spec of their definition changes', async (t) => {
  const server = await openServer(t);
  const { ask, open } = server;
  await define(t, server);
  const ended = Promise.withResolvers<string>();
  const seen = Promise.withResolvers<void>();
  const request = open('GET', `${widgets}?watch=true`);
  let text = '';
  request.once('response', (response) => {
    response.on('data', (piece: Buffer) => {
      text += piece.toString();
      seen.resolve();
    });
    response.once('end', () => ended.resolve(text));
  });
  request.end();
  t.equal((await ask('POST', widgets, { body: widget('a', { size: 2 }) })).code, 201);
  await seen.promise;
  const change = { spec: { names: { shortNames: ['wx'] } } };
  const headers = { 'content-type': 'application/merge-patch+json' };
  t.equal((await ask('PATCH', `${base}/widgets.ex.io`, { body: change, headers })).code, 200);
  t.match(await ended.promise, /"type":"ADDED"/);
});

async function defineSpec(t: Test, spec: object): Promise<Server> {
  const server = await openServer(t);
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', ...spec } } };
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
  await define(t, server, { ...definition, spec: { ...definition.spec, versions } });
  return server;
}

t.test('limits of numbers may be beyond 2^53', async (t) => {
  const rank = { type: 'integer', minimum: -(2 ** 63), maximum: 2 ** 62, exclusiveMaximum: true };
  const { ask } = await defineSpec(t, { properties: { rank, step: { type: 'number', multipleOf: 1e17 } } });
  t.equal((await ask('POST', widgets, { body: widget('a', { rank: 2 ** 61, step: 2e17 }) })).code, 201);
  for (const spec of [{ rank: 2 ** 62 }, { step: 0.5 }])
    t.equal((await ask('POST', widgets, { body: widget('b', spec) })).code, 422);
  const body = (await ask('GET', `${base}/widgets.ex.io`)).text;
  t.match((await ask('PUT', `${base}/widgets.ex.io`, { body })).text, '"generation":1,', 'nothing changes');
  for (const path of ['/openapi/v2', '/openapi/v3/apis/ex.io/v1'])
    t.equal((await ask('GET', path)).code, 200);
});

t.test('unknown metadata of an embedded object is refused or removed', async (t) => {
  const { ask } = await defineSpec(t, {
    'x-kubernetes-embedded-resource': true,
    'x-kubernetes-preserve-unknown-fields': true,
  });
  const metadata = { name: 'inner', namespace: 'd', labels: { a: 'b' } };
  const body = widget('a', { kind: 'K', apiVersion: 'ex.io/v1', metadata: { ...metadata, foo: 1 } });
  const refused = await ask('POST', `${widgets}?fieldValidation=Strict`, { body });
  t.match(messageOf(refused.text), /error: unknown field "spec.metadata.foo"$/);
  t.same(JSON.parse((await ask('POST', widgets, { body })).text).spec.metadata, metadata);
});

t.test('rules inside of an atomic map see the old value', async (t) => {
  const size = { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] };
  const { ask } = await defineSpec(t, { 'x-kubernetes-map-type': 'atomic', properties: { size } });
  const made = JSON.parse((await ask('POST', widgets, { body: widget('a', { size: 1 }) })).text);
  t.equal((await ask('PUT', `${widgets}/a`, { body: { ...made, spec: { size: 2 } } })).code, 422);
});
