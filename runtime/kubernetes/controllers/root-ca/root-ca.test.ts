import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { planDefaultAccount } from '../service-accounts/default-accounts.ts';
import { planRootCa } from './root-ca.ts';

const namespace = (phase: string): ApiObject => ({
  kind: 'Namespace',
  apiVersion: 'v1',
  metadata: { name: 'd' },
  status: { phase },
});
const configMap = (data: object, annotations: Record<string, string>): ApiObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name: 'kube-root-ca.crt', namespace: 'd', annotations },
  data,
});
const described = { 'kubernetes.io/description': 'whatever it says' };

t.test('planRootCa creates or repairs the ConfigMap, but only in an active namespace', async (t) => {
  const plan = (found: ApiObject | null, phase = 'Active') =>
    planRootCa({ namespace: namespace(phase), configMap: found, certificate: 'CA' });
  t.has(plan(null), [{ kind: 'create', object: { metadata: { namespace: 'd' }, data: { 'ca.crt': 'CA' } } }]);
  t.same(plan(null, 'Terminating'), []);
  t.same(plan(configMap({ 'ca.crt': 'CA' }, described)), []);
  for (const found of [
    configMap({ 'ca.crt': 'old' }, described),
    configMap({ 'ca.crt': 'CA', other: 'x' }, described),
    configMap({ 'ca.crt': 'CA' }, {}),
  ]) {
    const [write] = plan(found);
    t.match(write, {
      kind: 'update',
      object: { metadata: { annotations: { 'kubernetes.io/description': /CA bundle/ } } },
    });
    t.same((write as { object: ApiObject }).object.data, { 'ca.crt': 'CA' });
  }
  t.same(planRootCa({ namespace: null, configMap: null, certificate: 'CA' }), []);
});

t.test('planDefaultAccount creates a missing account, but only in an active namespace', async (t) => {
  t.has(planDefaultAccount({ namespace: namespace('Active'), hasDefault: false }), [
    { kind: 'create', object: { metadata: { name: 'default', namespace: 'd' } } },
  ]);
  t.same(planDefaultAccount({ namespace: namespace('Active'), hasDefault: true }), []);
  t.same(planDefaultAccount({ namespace: namespace('Terminating'), hasDefault: false }), []);
});
