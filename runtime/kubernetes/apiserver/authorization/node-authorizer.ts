/**
 * Decides which objects a node may access: its own Node object, its pods, the objects that its pods need, and
 * the objects that every node needs. The admission plugin `nodeRestriction` then limits how the node may
 * change them. (plugin/pkg/auth/authorizer/node) Pure.
 */
import { groups, type UserInfo } from '../../api/user.ts';
import type { ResourceAttributes } from './attributes.ts';
import type { Authorizer, Decision } from './authorizer.ts';
import type { IsRelated, RelatedKind } from './node-graph.ts';
import { allows, type PolicyRule } from './policy-rule.ts';

const prefix = 'system:node:';

/** @param rules the rules of the role system:node, which every node has */
export function nodeAuthorizer(isRelated: IsRelated, rules: readonly PolicyRule[]): Authorizer {
  return (attributes) => {
    const { user } = attributes;
    if (!isNode(user)) return noOpinion;
    const node = user.name.slice(prefix.length);
    if (node === '') return because(`unknown node for user ${JSON.stringify(user.name)}`);
    const decide = attributes.kind === 'resource' ? special[groupResourceOf(attributes)] : undefined;
    if (decide !== undefined) return decide({ node, isRelated, asked: attributes as ResourceAttributes });
    return rules.some((rule) => allows(rule, attributes)) ? allowed : noOpinion;
  };
}

/**
 * Whether the user is a node. A SelfSubjectRulesReview uses this to mark a node's list of rules as
 * incomplete, because some rights of a node depend on its pods and cannot be expressed as rules.
 */
export function isNode({ name, groups: ofUser }: UserInfo): boolean {
  return name.startsWith(prefix) && ofUser.includes(groups.nodes);
}

interface Question {
  readonly node: string;
  readonly isRelated: IsRelated;
  readonly asked: ResourceAttributes;
}

type Decide = (question: Question) => Decision;

const allowed: Decision = { isAllowed: true, reason: '' };
const noOpinion: Decision = { isAllowed: false, reason: '' };

const special: Readonly<Record<string, Decide>> = {
  '/secrets': (question) => authorizeRead(question, 'secret'),
  '/configmaps': (question) => authorizeRead(question, 'configMap'),
  '/persistentvolumeclaims': (question) =>
    question.asked.subresource === 'status'
      ? authorizeClaimStatus(question)
      : authorizeGet(question, 'claim'),
  '/persistentvolumes': (question) => authorizeGet(question, 'persistentVolume'),
  'storage.k8s.io/volumeattachments': (question) => authorizeGet(question, 'volumeAttachment'),
  '/serviceaccounts': authorizeToken,
  'coordination.k8s.io/leases': authorizeLease,
  'storage.k8s.io/csinodes': authorizeCsiNode,
  'events.k8s.io/events': ({ asked }) =>
    ['create', 'update', 'patch'].includes(asked.verb) ? allowed : noOpinion,
  '/nodes': authorizeNode,
  '/pods': authorizePod,
};

function authorizeRead(question: Question, kind: RelatedKind): Decision {
  const { verb, subresource, namespace } = question.asked;
  if (!['get', 'list', 'watch'].includes(verb)) return because('can only read resources of this type');
  if (subresource !== '') return because('cannot read subresource');
  if (namespace === '') return because('can only read namespaced object of this type');
  return authorizeRelated(question, kind);
}

function authorizeGet(question: Question, kind: RelatedKind): Decision {
  const { verb, subresource } = question.asked;
  if (verb !== 'get') return because('can only get individual resources of this type');
  if (subresource !== '') return because('cannot get subresource');
  return authorizeRelated(question, kind);
}

function authorizeClaimStatus(question: Question): Decision {
  const { verb } = question.asked;
  if (verb !== 'update' && verb !== 'patch') return because('can only get/update/patch this type');
  return authorizeRelated(question, 'claim');
}

function authorizeToken(question: Question): Decision {
  const { verb, subresource, name } = question.asked;
  if (verb === 'get') return authorizeGet(question, 'serviceAccount');
  if (verb !== 'create' || name === '')
    return because('can only create tokens for individual service accounts');
  if (subresource !== 'token') return because('can only create token subresource of serviceaccount');
  return authorizeRelated(question, 'serviceAccount');
}

function authorizeRelated({ node, isRelated, asked }: Question, kind: RelatedKind): Decision {
  if (asked.name === '') return because('No Object name found');
  if (isRelated(node, kind, asked.namespace, asked.name)) return allowed;
  return because(`no relationship found between node '${node}' and this object`);
}

const ownVerbs = ['get', 'create', 'update', 'patch', 'delete'];

function authorizeLease({ node, asked }: Question): Decision {
  const { verb, namespace, name } = asked;
  if (!ownVerbs.includes(verb)) return because('can only get, create, update, patch, or delete a node lease');
  if (namespace !== 'kube-node-lease') {
    return because('can only access leases in the "kube-node-lease" system namespace');
  }
  // The path of a create request does not contain the lease's name. Admission checks the name.
  if (verb === 'create' || name === node) return allowed;
  return because('can only access node lease with the same name as the requesting node');
}

function authorizeCsiNode({ node, asked }: Question): Decision {
  const { verb, subresource, name } = asked;
  if (!ownVerbs.includes(verb)) return because('can only get, create, update, patch, or delete a CSINode');
  if (subresource !== '') return because('cannot authorize CSINode subresources');
  if (verb === 'create' || name === node) return allowed;
  return because('can only access CSINode with the same name as the requesting node');
}

/**
 * Compares the name instead of calling `isRelated`, so that a node can ask for its Node object before that
 * object exists.
 */
function authorizeNode({ node, asked }: Question): Decision {
  const { verb, subresource, name } = asked;
  if (subresource === 'status') return verb === 'update' || verb === 'patch' ? allowed : noOpinion;
  if (subresource !== '') return noOpinion;
  if (verb === 'create' || verb === 'update' || verb === 'patch') return allowed;
  if (verb !== 'get' && verb !== 'list' && verb !== 'watch') return noOpinion;
  if (name === node) return allowed;
  if (name === '') return because(`node '${node}' cannot read all nodes, only its own Node object`);
  return because(`node '${node}' cannot read '${name}', only its own Node object`);
}

function authorizePod(question: Question): Decision {
  const { asked } = question;
  const { verb, subresource } = asked;
  if (subresource === 'status') return verb === 'update' || verb === 'patch' ? allowed : noOpinion;
  if (subresource === 'eviction') return verb === 'create' ? allowed : noOpinion;
  if (subresource !== '') return noOpinion;
  if (verb === 'create' || verb === 'delete') return allowed;
  if (verb === 'get') return authorizeGet(question, 'pod');
  return verb === 'list' || verb === 'watch' ? authorizePodList(question) : noOpinion;
}

function authorizePodList(question: Question): Decision {
  const { node, asked } = question;
  const isOwn = asked.fields.some(
    ({ field, equal, value }) => field === 'spec.nodeName' && equal && value === node,
  );
  if (isOwn) return allowed;
  if (asked.name !== '') return authorizeRelated(question, 'pod');
  return because('can only list/watch pods with spec.nodeName field selector');
}

function because(reason: string): Decision {
  return { isAllowed: false, reason };
}

function groupResourceOf({ group, resource }: ResourceAttributes): string {
  return `${group}/${resource}`;
}
