import { readFileSync } from 'node:fs';
import t from 'tap';
import { formatMemoryTable, podMebibytes } from '../recipe/memory-table.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { memoryNeedsOf, warnAboutMemory } from './memory-needs.ts';

function check(fields: object, ...items: object[]) {
  const cluster = { name: 'shop', secret: '0123456789abcdef', expect: 3 };
  const text = JSON.stringify({ name: 'shop', architecture: 'x86_64', target: 'cloud', cluster, ...fields });
  const recipe = {
    ...parseRecipe(text, 'shop.yaml').recipe,
    manifests: [{ content: JSON.stringify({ items }) }],
  };
  const needs = memoryNeedsOf(recipe);
  return { ...needs, warnings: warnAboutMemory(recipe, needs) };
}

function workload(kind: string, resources: unknown, replicas?: unknown) {
  const spec = { replicas, template: { spec: { containers: [{ resources }] } } };
  return { apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, metadata: { name: 'x' }, spec };
}

const taking = (mebibytes: number) => ({ requests: { memory: `${mebibytes - podMebibytes}Mi` } });
const bare = check({}).mebibytes;

t.test('memoryNeedsOf spreads the pods over the machines that are left after a loss', async (t) => {
  const needs = check(
    {},
    workload('Deployment', taking(100), 3),
    workload('Deployment', taking(900), 0),
    workload('DaemonSet', { limits: taking(10).requests }),
    workload('Job', taking(50)),
    workload('Job', taking(40)),
  );
  t.match(needs, { machines: 2, mebibytes: bare + 210, aloneMebibytes: bare + 360 });
});

t.test('memoryNeedsOf counts enabled addons and a large reserve, but not on a witness', async (t) => {
  const addons = { ingress: {}, alerts: { enabled: false } };
  t.strictSame(Object.keys(check({ addons }).parts).slice(4), ['ingress', 'certificates']);
  const { mebibytes, parts } = check({ node: { reserved: { memory: '1Gi' } } });
  t.equal(mebibytes - parts.kernel!, 1024);
  t.strictSame(check({ addons, node: { witness: true } }).parts, { witness: 256 });
});

t.test('memoryNeedsOf names workloads without a valid request', async (t) => {
  for (const resources of [null, 'much', { requests: { memory: {} } }, { requests: { memory: 'much' } }])
    t.strictSame(check({}, workload('Deployment', resources)).withoutRequests, ['Deployment x']);
});

t.test('warnAboutMemory warns only about machines that are known to be too small', async (t) => {
  const warningsOf = (fields: object) => check(fields, workload('StatefulSet', taking(2000))).warnings.join();
  t.equal(warningsOf({}), '');
  t.match(warningsOf({ sizes: { memory: '1G' } }), 'sizes.memory has 1024 MiB: give the machines more');
  t.match(warningsOf({ formats: ['ova'] }), 'the format ova has 2048 MiB');
  t.equal(warningsOf({ formats: ['ova'], sizes: { memory: '4G' } }), '');
});

t.test('the manual has the table of the code', async (t) => {
  const page = readFileSync(new URL('../../../docs/requirements.md', import.meta.url), 'utf8');
  t.ok(page.includes(formatMemoryTable()), 'otherwise run: node image/dev/references.ts');
});
