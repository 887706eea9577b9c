import t from 'tap';
import { withField } from '../../edit-object.ts';
import { objectOf, workloadOf } from '../../testing/releases.ts';
import { changedKeys, withNewKeys } from './changed-keys.ts';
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
