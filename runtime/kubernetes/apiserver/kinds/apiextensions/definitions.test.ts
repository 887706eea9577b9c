import t from 'tap';
import { created, errorsOfNew, errorsOfUpdate, patched } from '../testing/strategy-steps.ts';
import { customResourceDefinitionStrategy as strategy } from './definitions.ts';

const plain = {
  type: 'object',
  properties: { spec: { type: 'object', properties: { a: { type: 'string' } } } },
};

function define(schema: object = plain, version: object = {}, spec: object = {}) {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'foos.ex.io' },
    spec: {
      group: 'ex.io',
      scope: 'Namespaced',
      names: { plural: 'foos', kind: 'Foo' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema }, ...version },
      ],
      ...spec,
    },
  };
}

t.test('definitions get the defaults of the API', async (t) => {
  t.same(errorsOfNew(strategy, define()), []);
  t.match(created(strategy, define()), {
    spec: { names: { singular: 'foo', listKind: 'FooList' }, conversion: { strategy: 'None' } },
    status: { storedVersions: ['v1'] },
  });
});

const at = 'spec.versions[0].schema.openAPIV3Schema';
const inside = (property: object): object => ({ type: 'object', properties: { x: property } });

t.test('definitions in groups of the Kubernetes community need an approval', async (t) => {
  const metadata = { name: 'foos.ex.k8s.io' };
  const definition = { ...define(plain, {}, { group: 'ex.k8s.io' }), metadata };
  const annotated = (text: string | null) => ({
    metadata: { annotations: { 'api-approved.kubernetes.io': text } },
  });
  const field = 'metadata.annotations[api-approved.kubernetes.io]';
  const need = 'protected groups must have approval annotation "api-approved.kubernetes.io"';
  const see = 'see https://github.com/kubernetes/enhancements/pull/1111';
  t.same(errorsOfNew(strategy, definition), [`${field}: Required value: ${need}, ${see}`]);
  t.same(errorsOfNew(strategy, patched(definition, annotated('yes'))), [
    `${field}: Invalid value: "yes": ${need} with either a URL or a reason starting with "unapproved", ${see}`,
  ]);
  const approved = patched(definition, annotated('https://github.com/kubernetes/kubernetes/pull/1'));
  t.same(errorsOfNew(strategy, approved), []);
  t.same(errorsOfNew(strategy, patched(definition, annotated('unapproved, a test'))), []);
  t.same(
    errorsOfUpdate(strategy, definition, { metadata: { labels: { a: 'b' } } }),
    [],
    'an update needs no approval if the old definition had none',
  );
  t.equal(errorsOfUpdate(strategy, approved, annotated(null)).length, 1);
});

t.test('invalid definitions are refused', async (t) => {
  for (const [definition, sentence] of [
    [
      define(plain, {}, { group: 'io' }),
      'spec.group: Invalid value: "io": should be a domain with at least one dot',
    ],
    [
      define(plain, {}, { scope: 'Galaxy' }),
      'spec.scope: Unsupported value: "Galaxy": supported values: "Cluster", "Namespaced"',
    ],
    [
      define(plain, { storage: false }),
      /spec.versions: .*must have exactly one version marked as storage version/,
    ],
    [define(plain, { name: 'V1' }), /spec.versions\[0\].name: Invalid value: "V1": a DNS-1035 label/],
    [define(plain, { schema: null }), `${at}: Required value: schemas are required`],
    [
      define(plain, {}, { names: { plural: 'foos', kind: 'Foo', listKind: 'Foo' } }),
      'spec.names.listKind: Invalid value: "Foo": kind and listKind may not be the same',
    ],
    [
      define(plain, {}, { preserveUnknownFields: true }),
      /spec.preserveUnknownFields: Invalid value: true: cannot set to true/,
    ],
    [define({}), `${at}.type: Required value: must not be empty at the root`],
    [define({ type: 'string' }), `${at}.type: Invalid value: "string": must be object at the root`],
    [
      define(inside({})),
      `${at}.properties[x].type: Required value: must not be empty for specified object fields`,
    ],
    [define(inside({ type: 'array' })), `${at}.properties[x].items: Required value: must be specified`],
    [
      define(inside({ type: 'text' })),
      /properties\[x\].type: Unsupported value: "text": supported values: "array", "boolean"/,
    ],
    [define(inside({ type: 'string', uniqueItems: true })), /Forbidden: uniqueItems cannot be set to true/],
    [
      define(inside({ type: 'string', pattern: '(?=a)' })),
      /properties\[x\].pattern: .*must be a valid regular expression, but isn't/,
    ],
    [
      define(inside({ type: 'integer', default: 'a' })),
      /x\].default: Invalid value: "string": .*must be of type integer: "string"/,
    ],
    [
      define(inside({ ...inside({ type: 'string' }), default: { y: 1 } })),
      /x\].default: .*must not have unknown fields/,
    ],
    [
      define(inside({ type: 'string', anyOf: [{ type: 'string' }] })),
      `${at}.properties[x].anyOf[0].type: Forbidden: must be empty to be structural`,
    ],
    [
      define({ ...plain, anyOf: [{ properties: { y: { minLength: 1 } } }] }),
      `${at}.properties[y]: Required value: because it is defined in ${at}.anyOf[0].properties[y]`,
    ],
    [
      define({ type: 'object', properties: { metadata: inside({ type: 'string' }) } }),
      /must not specify anything other than name and generateName/,
    ],
    [
      define({ type: 'object', additionalProperties: { type: 'string' } }),
      /additionalProperties: Forbidden: must not be used at the root/,
    ],
    [
      define(
        inside({
          type: 'array',
          items: { type: 'object', properties: { k: { type: 'string' } } },
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['k'],
        }),
      ),
      /so it must have a default or be a required property/,
    ],
    [
      define(inside({ type: 'string', 'x-kubernetes-list-type': 'set' })),
      /must be array if x-kubernetes-list-type is specified/,
    ],
    [
      define({ ...plain, 'x-kubernetes-validations': [{ rule: 'self.nothing' }] }),
      /x-kubernetes-validations\[0\].rule: .*compilation failed: ERROR: <input>:1:5: undefined field 'nothing'/,
    ],
    [
      define({ ...plain, 'x-kubernetes-validations': [{ rule: '1' }] }),
      /cel expression must evaluate to a bool/,
    ],
    [
      define({ ...plain, 'x-kubernetes-validations': [{ rule: 'true', messageExpression: '1' }] }),
      /messageExpression must evaluate to a string/,
    ],
    [
      define({ ...plain, 'x-kubernetes-validations': [{ rule: 'true', fieldPath: '.no' }] }),
      /does not refer to a valid field/,
    ],
    [
      define(
        inside({
          type: 'array',
          items: { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self > oldSelf' }] },
        }),
      ),
      /oldSelf cannot be used on the uncorrelatable portion/,
    ],
    [
      define(plain, { additionalPrinterColumns: [{ name: 'A', type: 'text', jsonPath: 'a' }] }),
      /type: Invalid value: "text": must be one of boolean,date,integer,number,string/,
    ],
    [
      define(plain, { subresources: { scale: { specReplicasPath: '.a', statusReplicasPath: '.status.b' } } }),
      /should be a json path under .spec/,
    ],
    [define(plain, { selectableFields: [{ jsonPath: '.spec.b' }] }), /does not refer to a valid field/],
    [define(plain, { deprecationWarning: 'old' }), /can only be set for deprecated versions/],
    [
      define(plain, {}, { conversion: { strategy: 'Webhook' } }),
      'spec.conversion.webhookClientConfig: Required value: required when strategy is set to Webhook',
    ],
    [
      { ...define(), metadata: { name: 'x' } },
      'metadata.name: Invalid value: "x": must be spec.names.plural+"."+spec.group',
    ],
  ] as const) {
    const errors = errorsOfNew(strategy, definition);
    const fits = errors.some((one) => (typeof sentence === 'string' ? one === sentence : sentence.test(one)));
    t.ok(fits, String(sentence), { errors });
  }
});

t.test('updates of definitions cannot change immutable fields or remove stored versions', async (t) => {
  t.match(errorsOfUpdate(strategy, define(), { spec: { group: 'ex.com' } }), [
    /metadata.name/,
    /spec.group: .*immutable/,
  ]);
  const others = [{ name: 'v2', served: true, storage: true, schema: { openAPIV3Schema: plain } }];
  t.same(errorsOfUpdate(strategy, define(), { spec: { versions: others } }), [
    'status.storedVersions[0]: Invalid value: "v1": missing from spec.versions; must be removed from status.storedVersions first',
  ]);
});

t.test('deeply nested schemas and very long rules are checked before the test times out', async (t) => {
  let deep: object = { type: 'string' };
  for (let depth = 0; depth < 150; depth += 1) deep = inside(deep);
  t.same(errorsOfNew(strategy, define(deep)), []);
  const rule = { rule: `self.x${' && true'.repeat(5000)} == 1` };
  t.equal(
    errorsOfNew(strategy, define({ ...plain, 'x-kubernetes-validations': Array(50).fill(rule) })).length,
    50,
  );
});

const hint =
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';

function list(rule: string, more: object = {}, ofItems: object = {}): object {
  const items = { type: 'integer', ...ofItems };
  return inside({ type: 'array', items, 'x-kubernetes-validations': [{ rule }], ...more });
}

t.test('rules that could cost too much are refused, except those that were stored before', async (t) => {
  const places = `${at}.properties[x]`;
  const twice = 'self.all(a, self.all(b, a != b || a == b))';
  const once = `${places}.x-kubernetes-validations[0].rule`;
  t.same(errorsOfNew(strategy, define(list(twice))), [
    `${once}: Forbidden: estimated rule cost exceeds budget by factor of more than 100x ${hint}`,
    `${once}: Forbidden: contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema`,
    `${at}: Forbidden: x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema exceeds budget by factor of more than 100x ${hint}`,
  ]);
  t.same(errorsOfNew(strategy, define(list(twice, { maxItems: 100 }))), []);
  const text = { 'x-kubernetes-validations': [{ rule: "self.matches('[a-z]{1,3}')" }] };
  const ofTexts = (more: object, ofItems: object) =>
    define(list('true', more, { type: 'string', ...text, ...ofItems }));
  const [error = ''] = errorsOfNew(strategy, ofTexts({}, { maxLength: 63 }));
  t.match(error, /items\.x-kubernetes-validations\[0\]\.rule: Forbidden: estimated rule cost exceeds budget/);
  t.match(
    error,
    /factor of [1-9][\d.]*x \(try/,
    'the cost is multiplied by the largest possible number of items',
  );
  t.same(errorsOfNew(strategy, ofTexts({ maxItems: 1000 }, { maxLength: 63 })), []);
  // The kube-apiserver also refuses this `messageExpression`, because it does not know the length of a number
  // as text (kubernetes/kubernetes#124234).
  const messageExpression = "'not ' + string(self.x)";
  const dear = {
    ...inside({ type: 'integer' }),
    'x-kubernetes-validations': [{ rule: 'true', messageExpression }],
  };
  t.match(
    errorsOfNew(strategy, define(dear))[0],
    /messageExpression: Forbidden: estimated messageExpression cost/,
  );
  t.same(errorsOfUpdate(strategy, define(list(twice)), { metadata: { labels: { a: 'b' } } }), []);
  const dearer = define(list(`${twice} && true`)).spec;
  t.equal(errorsOfUpdate(strategy, define(list(twice)), { spec: { versions: dearer.versions } }).length, 3);
});

t.test('rules that Kubernetes finds cheap are accepted', async (t) => {
  const tags = { type: 'array', maxItems: 4, items: { type: 'string', maxLength: 8 } };
  const port = { type: 'object', properties: { tags } };
  const properties = { tags, text: { type: 'string' }, ports: { type: 'array', maxItems: 4, items: port } };
  const rules = [
    "(has(self.tags) ? self.tags : []).all(t, t.contains('='))",
    "(self.tags + self.tags).all(t, t.matches('^a'))",
    "self.?tags.orValue([])[0].matches('^a')",
    "self.ports.filter(p, has(p.tags)).all(p, p.tags.all(t, t.contains('=')))",
    "self.tags.map(t, string(size(t))).all(t, t.matches('^1'))",
    "self.text.split('/', 2).all(part, part.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$'))",
    "sets.contains(['a', 'b'], self.tags)",
    "strings.quote(self.tags[0]).contains('a')",
    "quantity(self.text) == quantity('1') || ip(self.text) == ip('::1') || url(self.text) == url('/a')",
  ];
  for (const rule of rules) {
    const schema = inside({ type: 'object', properties, 'x-kubernetes-validations': [{ rule }] });
    t.same(errorsOfNew(strategy, define(schema)), [], rule);
  }
});
