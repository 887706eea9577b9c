import t from 'tap';
import { formatKubeconfigs } from './kubeconfig-list.ts';

t.test('formatKubeconfigs shows colleagues whose first binding is gone, but no revoked ones', async (t) => {
  const bind = (kind: string, name: string, role: string) => ({
    colleague: null,
    subjects: [{ kind, name }],
    role,
    namespace: 'shop',
    expiresAt: null,
  });
  const colleagues = [
    { name: 'grace', user: 'grace:00000002', expiresAt: '2030', issuedBy: 'ada' },
    { name: 'idle', user: 'idle:00000001' },
    { name: 'gone', user: null },
  ];
  const text = formatKubeconfigs({ colleagues, kubeconfigs: [] }, [
    bind('Group', 'trivet:user:grace', 'edit'),
    bind('User', 'grace:00000001', 'admin'),
    bind('Group', 'trivet:user:gone', 'edit'),
    { ...bind('User', 'gone:00000001', 'admin'), colleague: 'gone' },
    bind('User', 'early:00000001', 'view'),
  ]);
  t.strictSame(text.replace(/ +/g, ' ').split('\n').slice(1), [
    'early view shop unknown -',
    'grace edit shop 2030 ada',
    'idle (none) - unknown -',
  ]);
});
