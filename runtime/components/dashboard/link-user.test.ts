import t from 'tap';
import { linkUser } from './link-user.ts';
import { methods } from './methods.ts';

t.test(
  'linkUser gives all rights only if no user is named, and knows colleagues and service accounts',
  async (t) => {
    const subjects = [{ kind: 'User', name: 'alice:0a1b', namespace: '' }];
    const binding = {
      name: 'trivet:user:alice',
      namespace: '',
      role: { kind: 'ClusterRole', name: 'view' },
      subjects,
    };
    const userOf = (params: object) => {
      const { name, groups } = linkUser(methods.parse('dashboard.links', params), { operator: 'olga' }, [
        binding,
      ]);
      return [name, ...groups].join(' ').replaceAll('system:', '');
    };
    t.equal(userOf({}), 'olga masters authenticated');
    t.equal(userOf({ user: 'alice', groups: ['cooks'] }), 'alice:0a1b cooks authenticated');
    t.equal(
      userOf({ user: 'system:serviceaccount:a:b' }),
      'serviceaccount:a:b serviceaccounts serviceaccounts:a authenticated',
    );
    t.throws(() => userOf({ user: '' }), /^user: /);
  },
);
