import t from 'tap';
import { stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import type { Deployment } from '../../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import { asksForFastFailover } from '../../../fast-failover.ts';
import { withAnnotation, withField } from '../../objects/edit-object.ts';
import { objectOf, rulesOf, workloadOf, writerOf } from '../../testing/releases.ts';
import { readRules } from '../../trial/read-rules.ts';
import { listManifests } from '../parse/list-manifests.ts';

const edition = rulesOf({ edition: 2027, undo: 'never' });
const settings = (port: string) => objectOf('ConfigMap', 'settings', { data: { port } });
const container = ['spec', 'template', 'spec', 'containers', '0'];
const database = (more = {}) =>
  withField(
    workloadOf('Deployment', 'db', '', { ...writerOf('db', 'db:1'), ...more }),
    [...container, 'envFrom'],
    [{ configMapRef: { name: 'settings' } }],
  );

function fetched(...objects: readonly object[]) {
  const all = listManifests(objects.map((one) => ({ name: 'a.json', text: JSON.stringify(one) })));
  const deployments = all.filter(({ kind }) => kind === 'Deployment') as Deployment[];
  return {
    ...readRules(all),
    strategy: stringAt(deployments[0], 'spec', 'strategy', 'type'),
    checksum: stringAt(deployments[0], 'spec', 'template', 'metadata', 'annotations', 'trivet/checksum'),
    isFast: asksForFastFailover(deployments[0]?.spec?.template),
  };
}

t.test('the edition in the rules changes nothing', async (t) => {
  const objects = [database(), settings('1')];
  t.strictSame(fetched(edition, ...objects), fetched(rulesOf({ undo: 'never' }), ...objects));
  t.has(fetched(...objects), { strategy: 'Recreate', isFast: true });
});

t.test('a single writer gets Recreate, for a leader with the previous release', async (t) => {
  t.has(fetched(edition, database()), {
    strategy: 'Recreate',
    fault: null,
    rules: { undo: 'never' },
  });
  for (const other of [
    database({ replicas: 2 }),
    withField(database(), [...container, 'volumeMounts', '0', 'readOnly'], true),
    withAnnotation(database(), 'trivet/shares-claims', 'true'),
  ])
    t.has(fetched(other), { strategy: '' });
  t.has(fetched(database({ strategy: { type: 'RollingUpdate', rollingUpdate: {} } })), {
    strategy: 'Recreate',
  });
  t.throws(() => fetched(rulesOf({ edition: 2031 })), /a.json, line 1: edition must be 2027/);
});

t.test('a pod with a claim gets a fast failover, unless it has chosen', async (t) => {
  const inPod = (path: readonly string[], value: unknown) =>
    withField(database(), ['spec', 'template', ...path], value);
  const toleration = { key: 'node.kubernetes.io/unreachable', operator: 'Exists', tolerationSeconds: 20 };
  t.ok(fetched(edition, database()).isFast);
  t.notOk(fetched(inPod(['spec', 'volumes'], [])).isFast);
  t.notOk(fetched(inPod(['spec', 'tolerations'], [toleration])).isFast);
  t.notOk(fetched(inPod(['metadata', 'annotations'], { 'trivet/fast-failover': 'false' })).isFast);
});

t.test('a changed ConfigMap replaces the pod, which ends first', async (t) => {
  const marked = (choice: string) => withAnnotation(database(), 'trivet/restart-on-change', choice);
  for (const objects of [[database()], [marked('true')]]) {
    const [first, second] = ['1', '2'].map((port) => fetched(...objects, settings(port)));
    t.not(first?.checksum, second?.checksum);
    t.equal(second?.strategy, 'Recreate');
  }
  t.equal(fetched(marked('false'), settings('1')).checksum, '');
  t.throws(() => fetched(marked('yes')), /must be "true" or "false"/);
});
