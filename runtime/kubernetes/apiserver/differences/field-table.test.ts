import { readFileSync } from 'node:fs';
import t from 'tap';
import type { ApiType } from '../../api/schemas/registry.ts';
import { registry } from '../handlers/testing/open-kind.ts';
import { differencesPage, pageFile } from './differences-page.ts';
import { fieldTable, shortName } from './field-table.ts';
import { namesIn } from './support.ts';

const core = `Pod Service PersistentVolume PersistentVolumeClaim PodLogOptions PodExecOptions PodAttachOptions
  PodPortForwardOptions PodProxyOptions ServiceProxyOptions NodeProxyOptions`;
const meta = 'GetOptions ListOptions CreateOptions UpdateOptions PatchOptions DeleteOptions TableOptions';
const roots = [
  ...namesIn(core).map((name) => `io.k8s.api.core.v1.${name}`),
  ...namesIn(meta).map((name) => `io.k8s.apimachinery.pkg.apis.meta.v1.${name}`),
  'io.k8s.api.apps.v1.RollingUpdateStatefulSetStrategy',
];

t.test('the table lists each field of the schemas once: as implemented, refused or warned', async (t) => {
  // The loop also visits the types that it adds.
  const types = new Set(roots.map((name) => registry.type(name) as ApiType));
  for (const type of types) {
    const { implemented, refused = [], warned = [] } = fieldTable[shortName(type)] ?? {};
    const differences = [...refused, ...warned];
    const listed = [implemented, ...differences.map(({ fields }) => fields)].flatMap((text) => namesIn(text));
    const existing = type.fields.map(({ json }) => json).filter((name) => name !== '');
    t.same(listed.sort(), existing.sort(), type.name);
    // A difference without a condition covers everything inside of its field.
    const covered = differences.flatMap(({ fields, when }) => (when ? [] : namesIn(fields)));
    for (const { json, of } of type.fields)
      if (of.kind === 'message' && !covered.includes(json)) types.add(of.type);
  }
  t.same(Object.keys(fieldTable).sort(), [...types].map(shortName).sort(), 'the table has no other types');
});

t.test('docs/differences.md matches the tables', async (t) => {
  const advice = 'to update the page, run: node runtime/kubernetes/apiserver/differences/differences-page.ts';
  t.equal(readFileSync(pageFile, 'utf8'), differencesPage(), advice);
});
