import { spawnSync } from 'node:child_process';
import t, { type Test } from 'tap';
import {
  covers,
  hasKey,
  isSignedBy,
} from '../../../../runtime/components/manifests/apply/generated/certificate-facts.ts';
import { openKeeper } from '../../../../runtime/components/manifests/testing/open-keeper.ts';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { objectsOf, openProject } from '../testing/open-project.ts';

t.setTimeout(600_000);
const options = {
  timeout: 600_000,
  skip: spawnSync('sh', ['-c', 'command -v helm']).status !== 0 && 'needs helm on the PATH',
};

const secret = (name: string, data: string) =>
  `---\napiVersion: v1\nkind: Secret\nmetadata: { name: ${name} }\ndata: { ${data} }\n`;
const job = (name: string, annotations = '') =>
  `---\napiVersion: batch/v1\nkind: Job\nmetadata: { name: ${name}, annotations: { ${annotations} } }\nspec: { template: { spec: { restartPolicy: Never, containers: [{ name: a, image: a }] } } }\n`;

function openChart(t: Test, template: string, name = 'a') {
  const { write, resolve } = openProject(t);
  write({ 'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0\n', 'c/templates/all.yaml': template });
  return async (fields = '', more = '') =>
    objectsOf(await resolve(`strict: true\ncharts: [{ name: ${name}, chart: c, ${fields} }]\n${more}`));
}

await t.test('a chart that looks up its Secret is upgraded as Helm does it', options, async (t) => {
  const build = openChart(
    t,
    `{{ $old := (lookup "v1" "Secret" "default" "s").data | default dict }}
{{ if and .Release.IsUpgrade (not $old) }}{{ fail "no password" }}{{ end }}
${secret('s', 'password: {{ $old.password | default (randAlphaNum 10 | b64enc) }}, licence: {{ $old.licence | default (b64enc "none") }}')}
${job('setup')}{{ if .Release.IsInstall }}
${job('seed')}{{ else }}
${job('migrate', 'helm.sh/hook: pre-upgrade')}{{ end }}`,
  );
  const [site, objects] = [await openKeeper(t), await build()];
  await site.apply(1, objects);
  const { password } = await site.secret('s');
  await site.enter('s', { licence: 'paid' });
  await site.apply(2, objects);
  await site.apply(3, await build('omit: [Secret/s]'));
  t.same(await site.secret('s'), { password, licence: 'paid' });
  t.same(site.jobs, ['seed', 'setup', 'migrate', 'migrate']);
  await t.rejects(
    build('omit: [Secret/s]', 'secrets: [{ name: s, key: a, text: a }]'),
    /take it out of "omit"/,
  );
  await t.rejects(build('keep: [Secret/s data.license]'), /does not set the kept field data\.license/);
});

await t.test('a chart that cannot render an upgrade is named', options, async (t) => {
  const build = openChart(t, `{{ if .Release.IsUpgrade }}{{ fail "set agreed" }}{{ end }}\n${job('a')}`);
  await t.rejects(build(), /line 5.*cannot render an upgrade.*as-install.*set agreed/s);
  t.equal((await build('upgrades: as-install')).length, 1);
});

await t.test('the printed line lets a refused chart build', options, async (t) => {
  const build = openChart(
    t,
    secret('s', 'a: {{ randAlpha 20 | b64enc }}, b: {{ randAlpha 20 | sha256sum | b64enc }}'),
  );
  const message = await build().then(String, (error: Error) => error.message);
  const site = await openKeeper(t);
  await site.apply(1, await build('', message.slice(message.lastIndexOf('secrets:'))));
  t.match(await site.secret('s'), { a: /^\w{20}$/, b: /^[\da-f]{64}$/ });
});

await t.test('a webhook trusts its generated certificate', options, async (t) => {
  const build = openChart(
    t,
    `{{ $ca := genCA "ca" 9 }}{{ $tls := genSignedCert "a" nil (list "a.default.svc") 9 $ca }}
${secret('tls', 'tls.crt: {{ b64enc $tls.Cert }}, tls.key: {{ b64enc $tls.Key }}')}---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: a }
webhooks:
  - { name: a.b.test, sideEffects: None, admissionReviewVersions: [v1], clientConfig: { service: { name: a, namespace: default }, caBundle: {{ b64enc $ca.Cert }} } }`,
  );
  const [site, objects] = [await openKeeper(t), await build()];
  t.notMatch(JSON.stringify(objects), /BEGIN|LS0t|at-upgrade/);
  await site.apply(1, objects);
  const { 'tls.crt': certificate = '', 'tls.key': key = '' } = await site.secret('tls');
  await site.apply(2, structuredClone(objects));
  const of = {
    group: 'admissionregistration.k8s.io',
    version: 'v1',
    resource: 'validatingwebhookconfigurations',
  };
  const bundle = stringAt(
    await site.client.get({ ...of, namespace: '', name: 'a' }),
    'webhooks',
    '0',
    'clientConfig',
    'caBundle',
  );
  t.ok(
    hasKey(certificate, key) &&
      covers(certificate, ['a.default.svc']) &&
      isSignedBy(certificate, atob(bundle)),
  );
});

await t.test('Secrets outlast an upgrade, and get its fixed keys and new lines', options, async (t) => {
  const build = openChart(
    t,
    `{{ if .Release.IsInstall }}
${secret('fixed', 'a: YQ==')}${secret('lined', 'a: YQ==')}{{ end }}
{{ if not (lookup "v1" "Secret" "default" "once") }}
${secret('once', 'a: YQ==')}{{ end }}
${secret('s', 'a: {{ randAlpha 9 | b64enc }}, state: {{ ternary "new" "existing" .Release.IsInstall | b64enc }}')}
${job('db1-seed')}`,
    'db1',
  );
  const site = await openKeeper(t);
  await site.apply(1, await build());
  await site.enter('once', { a: 'own' });
  const { a } = await site.secret('s');
  const lines = ['lined', 'once'].map((name) => `{ name: ${name}, key: b, generate: hex }`);
  await site.apply(2, await build('', `secrets: [${lines}]`));
  t.same(await site.secret('fixed'), { a: 'a' });
  t.match(await site.secret('lined'), { a: /^a$/, b: /^\w{64}$/ });
  t.match(await site.secret('once'), { a: /^own$/, b: /^\w{64}$/ });
  t.same(await site.secret('s'), { a, state: 'existing' });
  t.same(site.jobs, ['db1-seed'], 'the 1 in the name of the release is no revision');
});

await t.test('a chart may not copy a declared Secret by lookup', options, async (t) => {
  const build = openChart(
    t,
    secret('copy', 'a: {{ dig "data" "a" (b64enc "changeme") (lookup "v1" "Secret" "default" "s") }}'),
  );
  const line = 'secrets:\n- { name: s, key: a, generate: password }\n';
  await t.rejects(build('', line), /copies .* into Secret\/copy/);
  const site = await openKeeper(t);
  await site.apply(1, await build('', `${line}- { name: copy, key: a, text: "\${s/a}" }`));
  t.same(await site.secret('copy'), await site.secret('s'));
});

await t.test('a random name in the upgrade alone is named as such', options, async (t) => {
  const template = `${job('a')}{{ if .Release.IsUpgrade }}\n${job('b{{ randNumeric 9 }}')}{{ end }}`;
  await t.rejects(openChart(t, template)(), /only the hooks.*as-install.*metadata\.name/s);
});

await t.test('no copy by lookup leaves a chart’s default password', options, async (t) => {
  const password = '(dig "data" "a" (b64enc "changeme") (lookup "v1" "Secret" "default" "s"))';
  const copy = secret('copy', `a: {{ ${password} }}`);
  const line = 'secrets: [{ name: s, key: a, generate: password }]';
  const [alone, other] = ['{ name: a, chart: c }', '{ name: b, chart: d }'];
  const { write, resolve } = openProject(t);
  const build = (template: string, charts: string, more = '') => {
    write({
      'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0\n',
      'c/templates/all.yaml': template,
      'd/Chart.yaml': 'apiVersion: v2\nname: d\nversion: 1.0.0\n',
      'd/templates/all.yaml': secret('s', 'a: {{ randAlpha 20 | b64enc }}'),
      'own.yaml': secret('s', `a: ${btoa('better')}`),
      'same.yaml': secret('s', `a: ${btoa('changeme')}`),
    });
    return resolve(`charts: [${charts}]\n${more}`);
  };
  const refused = /copies a value of Secret\/s into Secret\/copy data\.a/;
  const hashed = secret('copy', `a: {{ ${password} | sha256sum | b64enc }}`);
  await t.rejects(build(hashed, alone, line), refused, 'a hash');
  await t.rejects(build(copy, '{ name: a, chart: c, upgrades: as-install }', line), refused, 'as-install');
  await t.rejects(build(copy, `${other}, ${alone}`), refused, 'from an earlier chart');
  await t.rejects(build(copy, `${alone}, ${other}`), refused, 'from a later chart');
  await t.rejects(build(copy, alone, 'manifests: [own.yaml]'), refused, 'from a manifest');
  await t.rejects(
    build(copy + secret('s', `a: {{ ${password} }}`), alone, line),
    refused,
    'from its own Secret',
  );
  await t.resolves(build(copy, alone, 'manifests: [same.yaml]'), 'a copy with the right value');
  await t.resolves(build(job('a', `checksum/s: {{ ${password} | sha256sum }}`), alone, line), 'a checksum');
  const random = `{{ $a := ${password.replace('"changeme"', '(randAlpha 20)')} }}\n`;
  const both = secret('s', 'a: {{ $a }}') + secret('copy', 'a: {{ $a }}');
  await t.resolves(build(random + both, alone, line), 'a copy that the site computes');
});
