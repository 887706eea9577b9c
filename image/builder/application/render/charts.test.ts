import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { formsOf } from '../../../../runtime/components/manifests/objects/forms.ts';
import type { Manifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { addImage, tarOf, writeIndex } from '../../containers/testing/write-layout.ts';
import { planImage } from '../../plan/plan.ts';
import { formatResolvedRecipe } from '../../recipe/resolve.ts';
import { openRegistry } from '../../registry/testing/open-registry.ts';
import { definition } from '../testing/ledger-chart.ts';
import { objectsOf, openProject } from '../testing/open-project.ts';
import { annotate } from './chart-objects.ts';
import { openHelm } from './helm.ts';
import { hashOfObjects } from './run-renderer.ts';

t.setTimeout(600_000);
const options = {
  timeout: 600_000,
  skip: spawnSync('sh', ['-c', 'command -v helm']).status !== 0 && 'needs helm on the PATH',
};
const description = 'apiVersion: v2\nname: shop\nversion: 1.0.0\n';

function openChart(t: Test) {
  const project = openProject(t);
  project.write({
    'shop/Chart.yaml': description,
    'shop/values.yaml': 'pod: { image: shop.test/a:1 }',
    'shop/templates/pod.yaml': `apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}
spec:
  hostNetwork: no
  hostPID: {{ .Values.hidden | default false }}
  hostIPC: {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" }}
  containers: [{ name: a, image: "{{ .Values.pod.image }}" }]`,
  });
  return project;
}

await t.test('a chart in a folder is rendered, or refused with a correction', options, async (t) => {
  const { write, resolve } = openChart(t);
  const recipe = (more = ''): string => `charts: [{ name: a, chart: shop, ${more} }]\nstrict: true`;
  const first = await resolve(recipe('namespace: b, values: { hidden: false }'));
  t.hasStrict(objectsOf(first), [
    { kind: 'Namespace' },
    { metadata: { namespace: 'b' }, spec: { hostNetwork: false, hostIPC: true } },
  ]);
  t.match(first.warnings, [/each site must pull.*shop\.test\/a:1/s]);
  await t.rejects(
    resolve(recipe('namespace: b, values: { hidden: true }'), { lock: first.pins }),
    /differ .* restore the values/,
  );
  write({ 'v.yaml': 'pod: { image: a }\npod: {}' });
  t.match((await resolve(recipe('values: v.yaml'))).warnings, [/v\.yaml, line 2: the key "pod" is repeated/]);
  write({ 'v.yaml': 'pod:\n  imgae: b' });
  await t.rejects(resolve(recipe('values: v.yaml')), /line 4: charts\[0\]: v\.yaml, line 2: .* pod\.imgae/);
  await t.rejects(resolve(recipe('version: 2.0.0')), /has the version 1\.0\.0/);

  const secret = (more: string) =>
    write({ 'shop/templates/s.yaml': `apiVersion: v1\nkind: Secret\nmetadata:\n  name: s\n${more}` });
  const count = async (more: string) => objectsOf(await resolve(recipe(more))).length;
  secret('stringData:\n  key: {{ now | quote }}');
  await t.rejects(count(''), /random values.*\n {2}Secret\/s: data\.key\n.*existingSecret/);
  t.hasStrict(objectsOf(await resolve(recipe('omit: [Secret/s]'))), [
    { data: { objects: 'Secret default/s' } },
    { kind: 'Pod' },
  ]);
  await t.rejects(count('omit: [Secret/x]'), /has no Secret\/x/);
  secret('  annotations: { helm.sh/hook: pre-install }');
  const member = { metadata: { annotations: { 'trivet/release': 'default/a' } } };
  t.hasStrict(objectsOf(await resolve(recipe())), [member, member]);
  t.same([await count('hooks: skip'), await count('hooks: apply')], [1, 2]);
  secret('  annotations: { helm.sh/hook: "pre-install,pre-upgrade" }\ntype: a{{ .Release.IsUpgrade }}');
  t.hasStrict(formsOf(objectsOf(await resolve(recipe()))[1]!), [{ type: 'afalse' }, { type: 'atrue' }]);
  secret(
    '  annotations: { helm.sh/hook: pre-install }\n---\n{ apiVersion: v1, kind: Secret, metadata: { name: s } }',
  );
  await t.rejects(count(''), /line 4: .*several forms of each: Secret\/s/);
  secret('  annotations: { helm.sh/hook: pre-upgrade }\ntype: a{{ .Release.IsUpgrade }}');
  t.hasStrict(objectsOf(await resolve(recipe())), [member, { type: 'atrue' }]);
  secret('  annotations: { helm.sh/hook: pre-delete }');
  t.equal(await count('hooks: apply'), 1);
  write({ 'shop/Chart.yaml': `${description}kubeVersion: ">=1.99.0"` });
  await t.rejects(count(''), /line 4: .*1\.99.*Trivet has Kubernetes 1\./s);
});

await t.test(
  'charts and their images come from servers, and again from the lock file',
  options,
  async (t) => {
    const { directory, at, write, cache, environment, resolve } = openChart(t);
    const { host, copy } = await openRegistry(t, directory);
    writeIndex(at('oci'), [addImage(at('oci'), [{ tar: tarOf(['a']) }])]);
    await copy(`oci:${at('oci')}`, `docker://${host}/a:1`);
    const server = createServer(({ url = '', headers }, answer) => {
      if (url.startsWith('/private') && headers.authorization !== `Basic ${btoa('a:b')}`)
        answer.writeHead(401).end();
      else answer.end(readFileSync(at(`www/${url.split('/').at(-1)}`)));
    }).listen(0, '127.0.0.1');
    t.teardown(() => void server.close());
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const helm = await openHelm(directory, environment);
    const publish = async (image: string): Promise<void> => {
      write({ 'shop/values.yaml': `pod: { image: "${host}/${image}" }` });
      await helm.run(['package', at('shop'), '--destination', at('www')]);
      await helm.run(['repo', 'index', at('www')]);
      await helm.run(['push', at('www/shop-1.0.0.tgz'), `oci://${host}`, '--plain-http']);
    };
    await publish('a:1');
    const recipe = (source: string): string =>
      `charts: [{ name: a, version: 1.0.0, chart: ${source} }]\npullImages: true`;
    const [inRegistry, inRepository] = [recipe(`"oci://${host}/shop"`), recipe(`shop, repository: "${url}"`)];
    const [first, second] = [await resolve(inRegistry), await resolve(inRepository)];
    t.match(first.pins, {
      charts: [{ digest: /^sha256/, helm: helm.version, objects: /^sha256/ }],
      pulled: [{ name: `${host}/a:1` }],
    });
    t.same(first.warnings, []);
    t.same(await resolve(inRepository, { offline: true }), second);
    await helm.run(['repo', 'add', 'own', `${url}/private`, '--username=a', '--password=b']);
    for (const source of [
      'www/shop-1.0.0.tgz',
      `"${url}/shop-1.0.0.tgz"`,
      `shop, repository: "${url}/private/"`,
    ])
      t.same((await resolve(recipe(source))).written, first.written, source);

    await publish('missing:1');
    rmSync(cache.directory, { recursive: true });
    await t.rejects(resolve(inRepository, { lock: second.pins }), /the chart now has the digest/);
    t.same(await resolve(inRegistry, { lock: first.pins }), first);
    await t.rejects(
      resolve(inRegistry),
      /line 4: charts\[0\]: shop\/templates\/pod\.yaml: .*no tag 1 of missing/,
    );
    const plan = planImage(first, '1');
    const rebuilt = await resolve(formatResolvedRecipe(first, plan), {
      lock: first.pins,
      offline: true,
      environment: { PATH: at('bin') },
    });
    t.same(planImage(rebuilt, '1'), plan, 'the recipe beside the image needs no Helm');
  },
);

await t.test(
  'a file of crds/ that begins with a separator does not wait for the hooks',
  options,
  async (t) => {
    const { write, resolve } = openProject(t);
    write({
      'shop/Chart.yaml': description,
      'shop/crds/a.yaml': definition,
      'shop/templates/hook.yaml':
        'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, annotations: { helm.sh/hook: pre-install } }',
    });
    const recipe = 'charts: [{ name: a, chart: shop }]';
    const resolved = await resolve(recipe);
    const objects = objectsOf(resolved) as readonly Manifest[];
    t.strictSame(objects[1]?.metadata, { name: 'books.ledger.test' });
    const asBefore = objects.map(({ metadata: { namespace: _, ...metadata } }, index) =>
      annotate(
        { object: { ...objects[index]!, metadata }, placeOf: () => '' },
        'trivet/release',
        'default/a',
      ),
    );
    const charts = [{ ...resolved.pins.charts![0]!, objects: hashOfObjects(asBefore) }];
    await t.resolves(resolve(recipe, { lock: { charts } }), 'the lock file of 0.3.0 stays valid');
  },
);
