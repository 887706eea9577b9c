import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { UserInfo } from '../../api/user.ts';
import { missingRules } from './covers.ts';
import { checkEscalation } from './escalation.ts';
import { allows, rulesOf } from './policy-rule.ts';
import { rbacAuthorizer } from './rbac.ts';
import { asks, asksPath, indexOf, makeBinding, makeRole, makeUser } from './testing/objects.ts';

const jane = makeUser('jane', ['dev']);

/** The error if `user` writes the object `next`; null if this is allowed. The user jane has `rules`. */
function decide(
  rules: readonly string[],
  next: ApiObject,
  old: ApiObject | null = null,
  user: UserInfo = jane,
  nameInPath = old?.metadata.name ?? '',
): string | null {
  const reader = indexOf(
    makeRole('', 'of-jane', ...rules),
    makeBinding('', 'of-jane', 'ClusterRole/of-jane', 'User/jane'),
    makeRole('', 'big', 'get,list - secrets'),
    makeRole('d', 'small', 'get - pods'),
  );
  const context = { user, reader, authorizer: rbacAuthorizer(reader) };
  return (
    checkEscalation(context, { namespace: next.metadata.namespace ?? '', name: nameInPath }, next, old)
      ?.message ?? null
  );
}

t.test('checkEscalation refuses a role with rights that the user does not have', async (t) => {
  const role = makeRole('d', 'r', 'get,list - pods,pods/log', 'update apps deployments a');
  t.equal(decide(['get,list - pods', 'get,list - pods/log', 'update apps deployments'], role), null);
  t.equal(decide(['* * *'], role), null);
  t.equal(
    decide(['get - pods'], role),
    [
      'roles.rbac.authorization.k8s.io "r" is forbidden: user "jane" (groups=["dev"]) is attempting to grant RBAC permissions not currently held:',
      '{APIGroups:[""], Resources:["pods"], Verbs:["list"]}',
      '{APIGroups:[""], Resources:["pods/log"], Verbs:["get" "list"]}',
      '{APIGroups:["apps"], Resources:["deployments"], ResourceNames:["a"], Verbs:["update"]}',
    ].join('\n'),
  );
  t.match(
    decide(['get - secrets a'], makeRole('', 'r', 'get - secrets')),
    /not currently held/,
    'a right for one name does not cover a rule for all names',
  );
  t.match(decide(['get * *'], makeRole('', 'r', 'get /metrics')), /NonResourceURLs:\["\/metrics"\]/);
  t.equal(decide(['get /metrics*'], makeRole('', 'r', 'get /metrics/slis')), null);
});

t.test('checkEscalation allows users with the verb escalate to write any rules', async (t) => {
  const role = makeRole('', 'r', '* * *');
  const rbac = 'rbac.authorization.k8s.io';
  t.equal(decide([], role, null, makeUser('root', ['system:masters'])), null);
  t.equal(decide([`escalate ${rbac} clusterroles`], role), null);
  t.match(decide([`escalate ${rbac} roles`], role), /not currently held/);
  t.match(
    decide([`escalate ${rbac} clusterroles r`], role),
    /not currently held/,
    'a right for one name does not allow creating the role by POST',
  );
  t.equal(
    decide([`escalate ${rbac} clusterroles r`], role, null, jane, 'r'),
    null,
    'a right for one name allows creating the role by PUT or apply',
  );
  t.equal(decide([`escalate ${rbac} clusterroles r`], role, makeRole('', 'r')), null);
});

t.test('checkEscalation lets only users with all rights write an aggregation rule', async (t) => {
  const role = makeRole('', 'r');
  const gathering = { ...role, aggregationRule: { clusterRoleSelectors: [{}] } };
  const sentence = /must have cluster-admin privileges to use the aggregationRule/;
  t.match(decide(['get,update * *'], gathering), sentence);
  t.match(
    decide(['get,update * *'], role, gathering),
    sentence,
    'removing an aggregation rule requires all rights too',
  );
  t.equal(decide(['* * *', '* url*'], gathering), null);
});

t.test(
  'checkEscalation lets users change a role’s finalizers without having its rights, but not its labels',
  async (t) => {
    const role = makeRole('d', 'r', '* * *');
    const changed = { ...role, metadata: { ...role.metadata, finalizers: ['x'], resourceVersion: '5' } };
    t.equal(decide([], changed, role), null);
    const labelled = { ...role, metadata: { ...role.metadata, labels: { a: 'b' } } };
    t.match(decide([], labelled, role), /not currently held/);
  },
);

t.test('checkEscalation requires the rights of a bound role, or the verb bind for this role', async (t) => {
  const rbac = 'rbac.authorization.k8s.io';
  const big = makeBinding('d', 'b', 'ClusterRole/big', 'User/joe');
  t.match(
    decide(['get - secrets'], big),
    /^rolebindings.rbac.authorization.k8s.io "b" is forbidden: .*\n\{APIGroups:\[""\], Resources:\["secrets"\], Verbs:\["list"\]\}$/,
  );
  t.equal(decide(['get,list - secrets'], big), null);
  t.equal(decide([`bind ${rbac} clusterroles big`], big), null);
  t.match(decide([`bind ${rbac} clusterroles other`], big), /not currently held/);
  t.match(decide([`bind ${rbac} roles big`], big), /not currently held/);
  t.equal(decide(['get - pods'], makeBinding('d', 'b', 'Role/small', 'User/joe')), null);
  t.match(
    decide(['get * *'], makeBinding('', 'b', 'ClusterRole/gone', 'User/joe')),
    /clusterroles.rbac.authorization.k8s.io "gone" not found/,
  );
  t.equal(decide([`bind ${rbac} *`], makeBinding('', 'b', 'ClusterRole/gone', 'User/joe')), null);
  t.equal(decide([], { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'a' } }), null);
});

t.test('missingRules returns an empty list only if every wanted right is allowed', async (t) => {
  const list = (...words: readonly string[]) =>
    fc.uniqueArray(fc.constantFrom(...words), { minLength: 1, maxLength: 2 }).map((one) => one.join(','));
  const ofResources = fc
    .tuple(
      list('get', 'list', '*'),
      list('-', 'apps', '*'),
      list('pods', 'pods/log', '*/log', '*'),
      fc.oneof(fc.constant(''), list('a', 'b')),
    )
    .map((parts) => parts.join(' ').trim());
  const ofPaths = fc.tuple(list('get', '*'), list('/a', '/a/*', '/*')).map((parts) => parts.join(' '));
  const rules = fc
    .array(fc.oneof(ofResources, ofPaths), { maxLength: 3 })
    .map((texts) => rulesOf(makeRole('', 'r', ...texts)));
  const questions = [
    ...['get', 'list', 'watch'].flatMap((verb) =>
      ['-/pods', '-/pods/log', 'apps/x/log', 'batch/jobs'].flatMap((path) =>
        ['-', 'a', 'b', 'c'].map((name) => asks(jane, `${verb} ${path} d ${name}`)),
      ),
    ),
    ...['/a', '/a/b', '/b'].flatMap((path) => ['get', 'post'].map((verb) => asksPath(jane, verb, path))),
  ];
  await fc.assert(
    fc.property(rules, rules, (owned, wanted) => {
      t.same(missingRules(owned, owned), []);
      if (missingRules(owned, wanted).length > 0) return;
      for (const question of questions) {
        const isWanted = wanted.some((rule) => allows(rule, question));
        if (isWanted) t.ok(owned.some((rule) => allows(rule, question)));
      }
    }),
  );
});
