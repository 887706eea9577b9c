import t from 'tap';
import { fc } from '../testing/fast-check.ts';
import {
  encodeSettings,
  explainUnknown,
  findIssue,
  maxPartCharacters,
  overlaySettings,
  parseSettings,
  settableFields,
  validateSettings,
} from './cluster-settings.ts';
import { configWarnings, explainConfig } from './explain.ts';
import { readImageConfig, withSettings } from './layers.ts';
import { configSchema } from './schema.ts';

const written = 'cluster: { name: edge, secret: 0123456789abcdef }\nroles: { standbys: 0 }\n';
const image = () => readImageConfig(written, '/image.yaml');
const base = configSchema.parse({ cluster: { name: 'edge', secret: '0123456789abcdef' } });

t.test('settableFields contains only fields of the configuration', async (t) => {
  const valueAt = (key: string): unknown =>
    key
      .split('.')
      .reduce((value: unknown, step) => (value as Record<string, unknown> | undefined)?.[step], base);
  const optional = [
    'api.version',
    'api.audit',
    'api.podSecurity',
    'api.denyServiceExternalIPs',
    'cluster.address',
    'cluster.localCopy',
    'cluster.imageSharing',
    'cluster.imageMegabitsPerSecond',
    'cluster.trashDays',
    'cluster.retireAfterMinutes',
    'cluster.blockedForPods',
    'cluster.preferDualStack',
    'cluster.enrolment.nodes',
    'cluster.enrolment.hours',
    'cluster.enrolment.serials',
    'node.addQuotas',
    'node.forwarding',
    'node.syslog',
    'node.disks',
    'node.timeZone',
    'node.maxPods',
    'node.allowedSysctls',
    'node.proxyHealthAddress',
  ];
  for (const key of Object.keys(settableFields))
    t.equal(valueAt(key) === undefined, optional.includes(key), key);
});

t.test('validateSettings checks each setting separately', async (t) => {
  const settings = {
    'roles.voters': 5,
    'roles.standbys': 99,
    'cluster.enrolment.nodes': 7,
    'cluster.name': 'other',
    'of.a.newer\u001bversion': [1],
    __proto__x: 1,
  };
  const { accepted, tree, problems } = validateSettings(settings);
  t.same(accepted, { 'roles.voters': 5, 'cluster.enrolment.nodes': 7 });
  t.same(tree, { roles: { voters: 5 }, cluster: { enrolment: { nodes: 7 } } });
  t.match(problems, [
    /^roles\.standbys is not valid in this version: /,
    /^cluster\.name is a setting that this version does not know: it is kept, but has no effect$/,
    /^of\.a\.newer\?version is a setting/,
    /^__proto__x/,
  ]);
});

t.test('overlaySettings changes only the fields that are set', async (t) => {
  const over = overlaySettings(base, { 'roles.voters': 5, 'cluster.enrolment.hours': 2, 'node.name': 'x' });
  t.same(over, {
    ...base,
    roles: { voters: 5, standbys: 2 },
    cluster: { ...base.cluster, enrolment: { hours: 2 } },
  });
  t.same(base.roles, { voters: 3, standbys: 2 }, 'overlaySettings does not change its argument');
});

t.test('withSettings overrides every source, and can be undone', async (t) => {
  const stacked = withSettings(image(), { 'roles.standbys': 1, 'roles.voters': 4 });
  t.same(
    [stacked.config.roles, stacked.base.roles],
    [
      { voters: 3, standbys: 1 },
      { voters: 3, standbys: 0 },
    ],
  );
  const report = explainConfig(stacked);
  t.match(
    report.values.find(({ path }) => path.join('.') === 'roles.standbys'),
    {
      value: 1,
      origin: { source: 'cluster', line: 0 },
      overridden: [{ source: 'image', value: 0, line: 2 }],
    },
  );
  t.match(configWarnings(report), [
    /^The configuration from the cluster's settings is only used in part: roles\.voters is not valid in this version: must be odd/,
  ]);
  const without = withSettings(stacked, null);
  t.same([without.config, without.layers.length], [image().config, 1]);
  const waiting = withSettings(readImageConfig('{ roles: {} }', '/image.yaml'), { 'roles.voters': 5 });
  t.same(
    [waiting.state, waiting.config.roles.voters],
    ['waiting', 3],
    'settings have no effect until a source names the cluster',
  );
});

t.test('explainUnknown suggests the nearest setting, or lists all settings', async (t) => {
  t.equal(explainUnknown('roles.voters'), null);
  t.match(explainUnknown('roles.voter'), /no setting "roles\.voter": did you mean "roles\.voters"\?/);
  t.match(
    explainUnknown('node.name'),
    /its settings are roles\.voters, .*set on each machine \(in trivet\.yaml/,
  );
  t.type(explainUnknown('__proto__'), 'string');
  t.type(explainUnknown('constructor'), 'string');
});

t.test('parseSettings never throws, and its result can be applied and encoded again', async (t) => {
  t.equal(parseSettings(`{"a":"${'x'.repeat(maxPartCharacters.settings)}"}`), null);
  t.same(parseSettings('{"b":1,"a":2}'), { a: 2, b: 1 });
  t.equal(encodeSettings({ b: 1, a: 2 }), '{"a":2,"b":1}');
  const key = fc.oneof(
    fc.string(),
    fc.constantFrom('__proto__', 'constructor', ...Object.keys(settableFields)),
  );
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.string(),
        fc.json(),
        fc.dictionary(key, fc.jsonValue()).map((x) => JSON.stringify(x)),
      ),
      (text) => {
        const settings = parseSettings(text);
        if (settings === null) return true;
        const config = overlaySettings(base, settings);
        return configSchema.safeParse(config).success && parseSettings(encodeSettings(settings)) !== null;
      },
    ),
  );
});

t.test('findIssue names the field inside a setting for access', async (t) => {
  const policy = { rules: [{ level: 'None' }, { level: 'Meta' }] };
  t.match(findIssue('api.audit', { policy })?.message, /^policy\.rules\.1\.level: /);
  t.match(findIssue('api.oidc', [{ issuer: 'https://login.example.net' }])?.message, /^0\.clientIds: /);
});
