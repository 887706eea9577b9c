/** Renders a fleet with the real Helm and Kustomize. */
import { spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import t from 'tap';
import { formsOf } from '../../../../runtime/components/manifests/objects/forms.ts';
import { manifestOf } from '../testing/desk.ts';
import { openTeam, till } from '../testing/team.ts';

const timeout = 300_000;
t.setTimeout(2 * timeout);
const helm = spawnSync('sh', ['-c', 'command -v helm'], { encoding: 'utf8' }).stdout.trim();

t.test(
  'a chart is rendered once for each set of values, and equally in each run',
  { timeout, skip: !helm && 'needs helm' },
  async (t) => {
    const odd = "no: {{ a }} \u0085\u2028\x7f '\\ 🙂";
    const { write, apply, objectAt, read, at } = await openTeam(
      t,
      `site,value sign\noslo,"${odd}"\nrome,a\nbari,a`,
    );
    write({
      'bin/helm': `#!/bin/sh\necho "$3" >> "${at('calls')}"\nexec "${helm}" "$@"\n`,
      'fleet/charts/till/Chart.yaml': 'apiVersion: v2\nname: till\nversion: 1.0.0',
      'fleet/charts/till/values.yaml': 'sign: ""',
      'fleet/charts/till/templates/all.yaml': [
        `${till}          args: ["{{ .Release.IsUpgrade }}"]\n`,
        manifestOf('Secret', 'till', '{{ randAlphaNum 20 | quote }}'),
        manifestOf('ConfigMap', 'sign', '{{ .Values.sign | b64enc }}'),
      ].join('---\n'),
      'fleet/all/application.yaml':
        'charts: [{ name: till, chart: ../charts/till, namespace: shop, values: till.yaml }]',
      'fleet/all/till.yaml': `sign: \${values.sign}`,
      'fleet/sites/bari/image.yaml': till
        .replace(' }', ', namespace: shop, annotations: { trivet/patch: merge } }')
        .replace('till:1', 'till:2'),
    });
    chmodSync(at('bin/helm'), 0o755);
    await apply({ environment: { ...process.env, PATH: `${at('bin')}:${process.env.PATH}` } });
    t.equal(read('calls').match(/^version$/gm)?.length, 2);
    t.has(objectAt('oslo', 'ConfigMap'), {
      metadata: { namespace: 'shop' },
      data: { value: Buffer.from(odd).toString('base64') },
    });
    t.ok(objectAt('oslo', 'Namespace'));
    t.match(JSON.stringify(objectAt('oslo', 'Secret')), /trivet\/generate/);
    t.match(
      formsOf(objectAt('bari', 'Deployment')!).map((one) => JSON.stringify(one)),
      [/till:2.*"false"/, /till:2.*"true"/],
    );
    t.equal((await apply()).unchanged, 3);
  },
);

t.test('a kustomization gets the values of each site, and the commands print it', { timeout }, async (t) => {
  const { write, trivet } = await openTeam(t);
  write({
    'fleet/bases/sign/kustomization.yaml': 'resources: [sign.yaml]',
    'fleet/bases/sign/sign.yaml': manifestOf('Secret', 'sign', `"\${values.sign}"`),
    'fleet/all/web/kustomization.yaml':
      'resources: [../../bases/sign]\nnamePrefix: web-\ncommonAnnotations: { trivet/values: "true" }',
    'fleet/all/application.yaml': 'kustomize: [web]\nsecrets: [{ name: db, key: pin, generate: password }]',
    'sites.csv': 'site,value sign\noslo,Hei\nrome,Ciao',
  });
  t.match(await trivet('fleet import sites.csv'), /^0 oslo, rome\n {2}\+ value sign/);
  t.match(await trivet('fleet render oslo'), /^0 (?!.*Hei).*name: db.*name: web-sign/s);
  t.match(await trivet('fleet apply'), /^0 .*for 2 of 2 sites/s);
  t.match(await trivet('fleet published rome --secrets'), /^0 # Revision \d+.*value: Ciao/s);
});

t.test('a kustomization cannot publish ciphertext as a password', { timeout }, async (t) => {
  const { write, apply } = await openTeam(t);
  write({
    'fleet/all/application.yaml': 'kustomize: [db]',
    'fleet/all/db/kustomization.yaml': 'secretGenerator: [{ name: db, envs: [db.env] }]',
    'fleet/all/db/db.env': 'PIN=ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]',
  });
  await t.rejects(apply(), /Secret db-\w+ is still encrypted/);
});
