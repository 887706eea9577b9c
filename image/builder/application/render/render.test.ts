import { mkdirSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { openCache } from '../../../base/cache/cache.ts';
import { objectsOf, openProject } from '../testing/open-project.ts';
import { withoutHiddenVariables } from './run-renderer.ts';

t.setTimeout(600_000);

await t.test('a kustomization is rendered and pinned', async (t) => {
  const { write, resolve } = openProject(t);
  const cache = openCache();
  const settings = 'namespace: shop\nconfigMapGenerator: [{ name: a, literals: [a=yes] }]\n';
  write({
    'base/site/kustomization.yaml': settings,
    'base/b.yaml': 'name: b\narchitecture: x86_64\ntarget: cloud\nkustomize: [site]',
  });
  const first = await resolve('extends: base/b.yaml', { cache });
  t.match(objectsOf(first), [{ metadata: { name: /^a-/, namespace: 'shop' }, data: { a: 'yes' } }]);
  const again = () => resolve('extends: base/b.yaml', { cache, lock: first.pins, offline: true });
  t.same(await again(), first);
  write({ 'base/site/kustomization.yaml': `${settings}namePrefix: b` });
  await t.rejects(again(), /b\.yaml, line 4: kustomize\[0\]: .* differ from those of the lock file/);
  write({ 'base/site/kustomization.yaml': 'namespaec: a' });
  await t.rejects(again(), /Kustomize fails: .*namespaec/);
});

await t.test('a repeated variable keeps its last value, unless the first one is used', async (t) => {
  const pod = (...values: readonly string[]) => ({
    spec: { containers: [{ env: values.map((value) => ({ name: 'A', value })) }] },
  });
  t.same(withoutHiddenVariables(pod('1', '2')), pod('2'));
  t.same(withoutHiddenVariables(pod('1', '$(A)2')), pod('1', '$(A)2'));
});

await t.test('wrong entries of charts, and a missing Helm, are explained', async (t) => {
  const { resolve, at } = openProject(t);
  const refuses = (fields: string, message: RegExp) =>
    t.rejects(
      resolve(`charts: [{ name: a, ${fields} }]`, { offline: true, environment: { PATH: at('bin') } }),
      message,
    );
  await refuses('chart: a', /line 4: charts\[0\]: charts need Helm 3.13 or later/);
  mkdirSync(at('bin'));
  writeFileSync(at('bin/helm'), '#!/bin/sh\necho v3.12.3+g3a31588', { mode: 0o755 });
  await refuses('chart: a', /charts need Helm 3.13 or later.*This one is v3.12.3/);
  await refuses('chart: "oci://a.test/a"', /needs "version"/);
  await refuses('chart: "oci://a.test/a:1", version: 1.0.0', /without a tag/);
  await refuses('chart: a, version: ^1.0.0', /one exact version/);
  await refuses(
    'chart: a, version: 1.0.0, repository: "https://a:SECRET@a.test"',
    /^(?!.*SECRET).*without a login/s,
  );
  await refuses('chart: a }, { name: a, chart: b', /has this name already/);
});
