/** All default roles and bindings as objects. (plugin/pkg/auth/authorizer/rbac/bootstrappolicy) Pure data. */

import { viewersGroup } from '../../../../config/viewers-group.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { PolicyRule } from '../policy-rule.ts';
import type { Subject } from '../rbac-index.ts';
import { componentRoles, localRoles } from './component-roles.ts';
import { controllerNames, controllerRoles } from './controller-roles.ts';
import { laterControllers, laterRules } from './later-roles.ts';
import { account, bindingObject, clusterRole, type DefaultBinding, group, roleObject, user } from './role.ts';
import { userRoles } from './user-roles.ts';

const authenticated = group('system:authenticated');
const controllerManager = user('system:kube-controller-manager');
const scheduler = user('system:kube-scheduler');

/** The subjects of the ClusterRoleBindings, by role name. The bindings of controllers are added below. */
const clusterBindings: Readonly<Record<string, readonly Subject[]>> = {
  'cluster-admin': [group('system:masters')],
  'system:trivet:site-viewer': [group(viewersGroup)],
  'system:monitoring': [group('system:monitoring')],
  'system:discovery': [authenticated],
  'system:basic-user': [authenticated],
  'system:public-info-viewer': [authenticated, group('system:unauthenticated')],
  'system:node-proxier': [user('system:kube-proxy')],
  'system:kube-controller-manager': [controllerManager],
  'system:kube-dns': [account('kube-dns')],
  'system:kube-scheduler': [scheduler],
  'system:volume-scheduler': [scheduler],
  // No subjects, because the node authorizer grants nodes their rights.
  'system:node': [],
  'system:service-account-issuer-discovery': [group('system:serviceaccounts')],
};

const kubeSystem = 'kube-system';

const localBindings: readonly DefaultBinding[] = [
  local('kube-public', 'system:controller:bootstrap-signer', [account('bootstrap-signer')]),
  {
    name: 'system::extension-apiserver-authentication-reader',
    namespace: kubeSystem,
    role: 'extension-apiserver-authentication-reader',
    subjects: [controllerManager, scheduler],
  },
  local(kubeSystem, 'system::leader-locking-kube-controller-manager', [
    controllerManager,
    account('kube-controller-manager'),
  ]),
  local(kubeSystem, 'system::leader-locking-kube-scheduler', [scheduler, account('kube-scheduler')]),
  ...['bootstrap-signer', 'cloud-provider', 'token-cleaner'].map((name) =>
    local(kubeSystem, `system:controller:${name}`, [account(name)]),
  ),
];

const extended = [...userRoles, ...componentRoles, ...controllerRoles, ...localRoles].map((role) => ({
  ...role,
  rules: [...role.rules.map(withWatch), ...(laterRules[role.name] ?? [])],
}));

export const defaultRoles: readonly ApiObject[] = [
  ...extended,
  ...Object.entries(laterControllers).map(([name, rules]) => clusterRole(`system:controller:${name}`, rules)),
].map(roleObject);

export const defaultBindings: readonly ApiObject[] = [
  ...Object.entries(clusterBindings).map(([role, subjects]) =>
    bindingObject({ name: role, namespace: '', role, subjects }),
  ),
  bindingObject({
    name: 'system:trivet:viewers',
    namespace: '',
    role: 'view',
    subjects: [group(viewersGroup)],
  }),
  ...controllerNames.map(controllerBinding),
  ...localBindings.map(bindingObject),
  ...Object.keys(laterControllers).map(controllerBinding),
];

/** Newer clients list by a watch. */
function withWatch(one: PolicyRule): PolicyRule {
  const { verbs } = one;
  return verbs.includes('list') && !verbs.includes('watch') ? { ...one, verbs: [...verbs, 'watch'] } : one;
}

function controllerBinding(name: string): ApiObject {
  const role = `system:controller:${name}`;
  return bindingObject({ name: role, namespace: '', role, subjects: [account(name)] });
}

function local(namespace: string, role: string, subjects: readonly Subject[]): DefaultBinding {
  return { name: role, namespace, role, subjects };
}
