import { generateKeyPairSync } from 'node:crypto';
import t from 'tap';
import { emptyTeam } from '../../config/team.ts';
import { createKubeconfigKey, isRequestedBy } from './kubeconfig-key.ts';
import { maxKubeconfigs, withKubeconfig } from './plan-kubeconfigs.ts';

const row = (id: string, owner: string) => ({
  id,
  owner,
  authority: 'a',
  role: 'full',
  createdAt: '',
  label: '',
});

t.test('withKubeconfig makes room at the cost of old CAs, then of the operator with the most', async (t) => {
  const many = Array.from({ length: maxKubeconfigs - 1 }, (_, index) => row(`job${index}`, 'ci'));
  const full = { ...emptyTeam, kubeconfigs: [row('desk', 'ada'), ...many] };
  t.strictSame(withKubeconfig(full, row('new', 'ada'), ['a']).displaced, ['job0']);
  t.strictSame(withKubeconfig(full, row('desk', 'ada'), ['a']).displaced, []);
  const later = { ...row('new', 'ada'), authority: 'b' };
  t.strictSame(withKubeconfig(full, later, ['b']), {
    next: { ...emptyTeam, kubeconfigs: [later] },
    displaced: [],
  });
});

t.test('isRequestedBy accepts only the key that the operator has signed', async (t) => {
  const pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const operator = pair.publicKey.export({ format: 'der', type: 'spki' }).toString('base64');
  const own = createKubeconfigKey(String(pair.privateKey.export({ format: 'pem', type: 'pkcs8' })), '');
  const other = createKubeconfigKey(own.privateKey, '').request;
  t.ok(isRequestedBy(operator, own.request));
  t.notOk(isRequestedBy(operator, other));
  t.notOk(isRequestedBy(operator, { ...own.request, publicKey: other.publicKey }));
  t.notOk(isRequestedBy(operator, { ...own.request, signature: '' }));
});
