import { readFileSync } from 'node:fs';
import t from 'tap';
import { listManifests } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { writeFleet } from '../change-fleet.ts';
import { readFleet } from '../fleet-directory.ts';
import { importSites } from '../import-sites.ts';
import { objectsOf } from '../plan-configuration.ts';
import { formatConfiguration } from '../publish/format-configuration.ts';
import { readSites } from '../read-sites.ts';
import { manifestOf } from '../testing/desk.ts';
import { openTeam, till } from '../testing/team.ts';
import { Spool } from './renderings.ts';

t.setTimeout(300_000);
const use = (name: string) => `"\${${name}}"`;
const marked = (text: string, annotation = 'trivet/values: "true"') =>
  text.replace(' }', `, annotations: { ${annotation} } }`);
const patchOf = (spec: string) =>
  marked(
    till.replace(/spec:.*/s, () => `spec: ${spec}`),
    'trivet/patch: merge',
  );

t.test('values come from files and the table, stay data, and reach patches and settings', async (t) => {
  const odd = `= "a": $& $(PIN) \${site.name}\n---\n# {{ b }}\n\\ `;
  const table = `site,machines,LABEL REGION,value shop.sign,value tills\noslo,3.0,north,"${odd.replaceAll('"', '""')}",3\nrome,1,south,007,`;
  const { write, apply, objectAt, received, warnings, at } = await openTeam(t, table);
  write({
    'fleet/all/values.yaml': 'tills: 1\nshop: { zone: UTC }',
    'fleet/labels/region=north/values.yaml': 'tills: 2\nshop: { zone: Europe/Oslo }',
    'fleet/all/settings.yaml': `updates: { timeZone: ${use('values.shop.zone')} }`,
    'fleet/all/application.yaml': till,
    'fleet/all/secret.yaml': manifestOf('Secret', 'till', use('values.tills')),
    'fleet/all/sign.yaml': marked(
      manifestOf(
        'ConfigMap',
        'sign',
        `${use('values.shop.sign')}, b: "\${site.name} \${labels.region} \${HOME} $\${site.name}"`,
      ),
    ),
    'fleet/all/a.yaml': patchOf(
      `{ replicas: ${use('values.tills | number')}, template: { spec: { containers: [{ name: main, args: [${use('values.shop.sign')}] }] } } }`,
    ),
  });
  await apply();
  t.has(objectAt('oslo', 'ConfigMap'), { data: { value: odd, b: `oslo north \${HOME} \${site.name}` } });
  t.hasStrict(objectAt('rome', 'ConfigMap'), { data: { value: '007' } });
  t.has(objectAt('oslo', 'Secret'), { stringData: { value: `\${values.tills}` } }, 'as in 0.3.0');
  t.match(warnings.join(), /secret.yaml, line 1: its placeholders stay/);
  const containers = [{ image: 'till:1', args: [odd.split('$').join('$$')] }];
  t.hasStrict(objectAt('oslo', 'Deployment'), { spec: { replicas: 3, template: { spec: { containers } } } });
  t.equal(received('oslo').settings['updates.timeZone'], 'Europe/Oslo');
  const text = formatConfiguration(received('oslo'), true);
  t.strictSame(listManifests([{ name: '', text }]), objectsOf(received('oslo')), 'it can be read back');
  const { fleet, changed } = importSites(
    await readFleet(at('fleet')),
    readSites('site,value tills,label tier\noslo,,1', ''),
  );
  t.strictSame(changed, [{ site: 'oslo', changes: ['+ label tier', '- value tills'] }]);
  t.throws(() => importSites(fleet, readSites('site,labels\nolso,', '')), /no site olso/);
  writeFleet(at('fleet'), fleet);
  t.equal((await apply()).unchanged, 1);
  t.has(objectAt('oslo', 'Deployment'), { spec: { replicas: 2 } });
});

t.test('encrypted Secrets and values are published, and a changed Secret restarts its pods', async (t) => {
  const { write, apply, objectAt, received } = await openTeam(t);
  const fixture = (name: string) => readFileSync(`${import.meta.dirname}/../sops/testing/${name}`, 'utf8');
  write({
    'fleet/all/till.yaml': till.replace('key: value', 'key: password'),
    'fleet/all/secrets.yaml': fixture('secrets.yaml.txt'),
    'fleet/sites/oslo/values.sops.json': fixture('values.json.txt'),
    'fleet/sites/oslo/pin.yaml': marked(
      manifestOf('Secret', 'till', use('values.pin')),
      'trivet/patch: merge',
    ),
    'fleet/sites/oslo/scale.yaml': marked(manifestOf('Secret', 'scale', 'a'), 'trivet/patch: delete'),
  });
  const environment = { HOME: import.meta.dirname, SOPS_AGE_KEY: fixture('keys.txt') };
  await apply({ environment });
  t.has(objectAt('oslo', 'Secret'), { data: { password: btoa('sesame'), value: btoa('0123') } });
  t.notMatch(formatConfiguration(received('rome'), false), /sesame|"0123"/);
  t.match(
    stringAt(
      objectAt('rome', 'Deployment'),
      'spec',
      'template',
      'metadata',
      'annotations',
      'trivet/checksum',
    ),
    /^\w{16}$/,
  );
  write({
    'fleet/sites/oslo/values.yaml': 'pin: "9"',
    'fleet/sites/rome/scale.yaml': manifestOf('Secret', 'scale', 'b').replace('value', 'pin'),
  });
  t.strictSame((await apply({ environment })).changed, [
    { site: 'oslo', changes: ['~ Secret till', '~ Deployment till'] },
    { site: 'rome', changes: ['~ Secret scale'] },
  ]);
});

t.test('a fault in the rendering names its place and the correction', async (t) => {
  const { write, apply, remove } = await openTeam(t, 'site\noslo');
  write({ 'fleet/all/till.yaml': till });
  const faults = [
    ['a.yaml', patchOf(use('values.constructor')), /site oslo: .*a.yaml, line 4: .* is not set: add it/],
    ['a.yaml', patchOf(use('site.name | number')), /cannot be converted to number/],
    ['a.yaml', patchOf('{ replica: 2 }'), /patched by .*a.yaml, line 4.*no such field/],
    ['a.yaml', patchOf('{ template: { spec: { containers: [{ image: a }] } } }'), /a "name"/],
    ['a.yaml', patchOf('{}').replace('till', 'til'), /no Deployment til to patch/],
    [
      'a.yaml',
      till.replace(/spec:.*/s, 'spec: { replicas: 2 }'),
      /needs the annotation "trivet\/patch: merge"/,
    ],
    [
      'settings.yaml',
      `updates: { drainMinutes: ${use('site.name')} }`,
      /oslo: .*settings.yaml: updates.drainMinutes/,
    ],
    ['application.yaml', 'charts:\n- { name: A, chart: a }', /line 2: charts.0.name: must be/],
    ['web/kustomization.yaml', 'resources: []', /write "kustomize: \[web\]" into/],
  ] as const;
  for (const [name, text, message] of faults) {
    write({ [`fleet/sites/oslo/${name}`]: text });
    await t.rejects(apply({ isDryRun: true }), message);
    remove('fleet/sites');
  }
});

t.test('Spool returns its texts in any order', async (t) => {
  using spool = new Spool();
  for (const name of ['a', 'ü']) spool.set(name, name.repeat(3));
  t.strictSame(
    ['ü', 'a', 'b'].map((name) => spool.get(name)),
    ['üüü', 'aaa', undefined],
  );
});

t.test('the whole application of each site is checked', async (t) => {
  const { write, apply } = await openTeam(t, 'site,machines\noslo,1\nrome,1');
  write({ 'fleet/sites/rome/sign.yaml': marked(manifestOf('ConfigMap', 'sign', 'a'), 'trivet/kepp: data') });
  await t.rejects(apply(), /The site rome: .*sign\.yaml, line 3: .*trivet\/keep\?\nNothing was published/);
});

t.test('a Compose file gets each site’s values, addons and patches', async (t) => {
  const { write, apply, objectAt } = await openTeam(
    t,
    'site,machines,value sign\noslo,3,Kari\nrome,1,Da Luca',
  );
  write({
    'fleet/compose/compose.yaml': `services:
      till: { image: till:1, ports: ["81:80"], environment: [SIGN, TAG, URL, PIN], volumes: [/data] }`,
    'fleet/all/application.yaml': `architecture: x86_64
pullImages: false
compose: { files: ../compose, variables: { SIGN: ${use('values.sign')}, TAG: 2.10, URL: ${use('values.sign | url')}, PIN: { secret: vault/pin } } }
secrets: [{ name: vault, key: pin, generate: password }]`,
    'fleet/sites/oslo/settings.yaml': 'addons: { storage: {}, load-balancer: {} }',
    'fleet/sites/rome/more.yaml': patchOf('{ replicas: 0 }').replace(/namespace: \w+/, 'namespace: default'),
  });
  await apply();
  t.has(objectAt('rome', 'Secret'), {
    data: { SIGN: btoa('Da Luca'), TAG: btoa('2.10'), URL: btoa('Da%20Luca') },
    metadata: { annotations: { 'trivet/generate': `{"PIN":{"text":${use('default/vault/pin')}}}` } },
  });
  t.has(objectAt('oslo', 'PersistentVolumeClaim'), { spec: { storageClassName: 'replicated' } });
  const containers = [{ ports: [{ hostPort: 81 }] }];
  t.has(objectAt('rome', 'Deployment'), { spec: { replicas: 0, template: { spec: { containers } } } });
  t.match(
    stringAt(
      objectAt('oslo', 'Deployment'),
      'spec',
      'template',
      'metadata',
      'annotations',
      'trivet/checksum',
    ),
    /\w/,
  );
});
