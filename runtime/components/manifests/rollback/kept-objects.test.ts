import t from 'tap';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { withField } from '../objects/edit-object.ts';
import { checksumField } from '../read/defaults/restart-on-change.ts';
import type { ReleaseRecord } from '../state/state.ts';
import { objectOf, workloadOf } from '../testing/releases.ts';
import { changedKeys, withNewKeys } from './changed-keys.ts';
import { planKept, withKept } from './kept-objects.ts';
import { textOf, valuesIn } from './manifest-values.ts';
import { withoutWithdrawnRights } from './withdrawn-rights.ts';

const web = (field: string, value: unknown) =>
  withField(
    workloadOf('Deployment', 'web', 'web:1'),
    ['spec', 'template', 'spec', 'containers', '0', field],
    value,
  );
const usingSecret = (name: string, stringData: object) => [
  objectOf('Secret', name, { stringData }),
  web('envFrom', [{ secretRef: { name } }]),
];

t.test('keys are told from other values', async (t) => {
  for (const [name, before, after, isKey] of [
    ['SECRET_KEY_BASE', 'a', 'b', true],
    ['POSTGRES_PASSWORD', 'a', 'b', true],
    ['DATABASE_URL', 'postgres://shop:a@db/x', 'postgres://shop:b@db/x', true],
    ['FERNET', 'cw_0x689RpI-jtRR7oE8h_eQsKImvJapLeSbXpwF4e4=', 'b', true],
    ['app.yaml', 'port: 1\napi_key: a', 'port: 1\napi_key: b', true],
    ['app.yaml', 'port: 1\napi_key: a', 'prot: 1\napi_key: a', false],
    ['DATABASE_URL', 'postgres://shop:a@db/x', 'postgres://shop:a@bd/x', false],
    ['KEYCLOAK_URL', 'http://a', 'htp://a', false],
    ['GIT_SHA', '3b86bf0b991e90fa3b86bf0b991e90fa', 'b', false],
    ['keyring', 'a', 'a\nb', true],
    ['LOG_LEVEL', 'info', 'inof', false],
  ] as const)
    t.equal(
      changedKeys(usingSecret('env', { [name]: before }), usingSecret('env', { [name]: after })).length,
      Number(isKey),
      `${name}: ${after}`,
    );
});

t.test('a key gets its new value where the earlier release has it', async (t) => {
  const later = usingSecret('env-2', { DATA_KEY: 'neu ü' });
  t.match(withNewKeys(changedKeys(usingSecret('env-1', { DATA_KEY: 'old' }), later)), [
    { metadata: { name: 'env-1' }, data: { DATA_KEY: Buffer.from('neu ü').toString('base64') } },
  ]);
  const literal = (value: string) => [web('env', [{ name: 'DATA_KEY', value }])];
  t.strictSame(withNewKeys(changedKeys(literal('old'), later)), literal('neu ü'));
});

t.test('an undo keeps the added keys under which data may have been written', async (t) => {
  const literals = (values: object) => [
    web(
      'env',
      Object.entries(values).map(([name, value]) => ({ name, value })),
    ),
  ];
  const forms = [
    literals,
    (values: object) => usingSecret('env', values),
    (values: object) => usingSecret(`env-${Object.keys(values).length}`, values),
  ];
  for (const form of forms) {
    const undo = (before: object, after: object, returned: 'all' | [] = []) => {
      const lists = { earlier: form(before), failed: form(after) };
      const kept = planKept(lists, { barrier: null } as ReleaseRecord, { returned, kept: [] }, []);
      const values = [...valuesIn(withKept(lists.earlier, kept)).values()].filter(({ user }) => user);
      return Object.fromEntries(values.map(({ name, value }) => [name, textOf(value)]));
    };
    const rotated = { SECRET_KEY: 'new', SECRET_KEY_OLD: 'old' };
    t.strictSame(undo({ SECRET_KEY: 'old' }, rotated), rotated);
    t.strictSame(undo({ SECRET_KEY: 'old' }, rotated, 'all'), { SECRET_KEY: 'old' });
    const first = { LOG: 'inof', ENCRYPTION_KEY: 'k', REDIS_PASSWORD: 'p' };
    t.strictSame(undo({ LOG: 'info' }, first), { LOG: 'info', ENCRYPTION_KEY: 'k' });
  }
});

t.test('a server and its clients keep one password: the new one, if a client works with it', async (t) => {
  const probe = ['spec', 'template', 'spec', 'containers', '0', 'readinessProbe'];
  const release = (password: string) => {
    const using = (name: string, image: string, variable: object) =>
      withField(
        workloadOf('Deployment', name, image),
        ['spec', 'template', 'spec', 'containers', '0', 'env'],
        [variable],
      );
    const url = { name: 'STORE', value: `postgres://shop:${password}@store/shop` };
    return [
      using('store', 'postgres:17', { name: 'POSTGRES_PASSWORD', value: password }),
      withField(using('web', 'web:1', url), probe, { httpGet: { port: 80 } }),
      using('worker', 'web:1', url),
    ];
  };
  const keptWithout = (...names: string[]) =>
    planKept(
      { earlier: release('old'), failed: release('new') },
      { barrier: null } as ReleaseRecord,
      { returned: [], kept: [] },
      names.map((name) => `Deployment default/${name}`),
    ).map(({ metadata }) => metadata.name);
  t.strictSame(keptWithout('web', 'worker'), []);
  t.strictSame(keptWithout('worker'), ['store', 'web', 'worker']);
  t.strictSame(keptWithout('web'), [], 'a client without a probe may only be trying again');
  t.strictSame(keptWithout(), ['store', 'web', 'worker']);
});

t.test('a workload with a kept key has another template than with the old key', async (t) => {
  const release = (key: string) => {
    const [secret, workload] = usingSecret('env', { DATA_KEY: key });
    return [secret!, withField(workload!, checksumField, key)];
  };
  const lists = { earlier: release('old'), failed: release('new') };
  const kept = planKept(lists, { barrier: null } as ReleaseRecord, { returned: [], kept: [] }, []);
  t.notMatch(stringAt(withKept(lists.earlier, kept)[1], ...checksumField), /^(old|new|)$/);
});

t.test('people lose withdrawn rights, and the earlier pods get theirs back', async (t) => {
  const rbac = 'rbac.authorization.k8s.io/v1';
  const role = (name: string, verbs: string[]) =>
    objectOf('Role', name, { rules: [{ apiGroups: [''], resources: ['secrets'], verbs }] }, rbac);
  const binding = (name: string, to: string, kind: string, who: string) =>
    objectOf(
      'RoleBinding',
      name,
      { roleRef: { kind: 'Role', name: to }, subjects: [{ kind, name: who }] },
      rbac,
    );
  const pods = [web('args', []), binding('pods', 'pods', 'ServiceAccount', 'default')];
  const earlier = [
    ...pods,
    role('pods', ['*']),
    role('staff', ['*']),
    binding('anna', 'staff', 'User', 'anna'),
    binding('ben', 'staff', 'User', 'ben'),
  ];
  const failed = [
    ...pods,
    role('pods', ['get']),
    role('staff', ['get']),
    binding('renamed', 'staff', 'User', 'anna'),
  ];
  const kept = withoutWithdrawnRights(earlier, failed);
  t.strictSame(
    kept.map(({ metadata, subjects, rules }) => [metadata.name, subjects ?? rules]),
    [
      ['ben', []],
      ['staff', [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }]],
    ],
  );
});
