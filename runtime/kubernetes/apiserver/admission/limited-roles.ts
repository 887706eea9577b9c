/**
 * Keeps people with a limited role from taking over a machine. They are held to the Pod Security level
 * `baseline`, and get no `externalIPs` and no certificates, unless the owner has decided otherwise. The
 * limits follow the caller instead of the namespace, so that the owner's own workloads keep their privileges.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, stringsAt } from '../../api/objects/read-path.ts';
import { readAccountUserName } from '../authentication/service-account-name.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import {
  isAdministrator,
  isSharedByBinding,
  namesPeople,
  sharedAnnotation,
} from '../authorization/limited-callers.ts';
import type { RbacReader } from '../authorization/rbac-index.ts';
import { objectToHosts } from './admit-hosts.ts';
import { type Asked, isOf, type Plugin, refuse } from './plugin.ts';
import { isSignificantChange } from './pod-security/changes.ts';
import type { CheckedPod } from './pod-security/checks.ts';
import { baseline, hostAccessOf, inDetail, inShort, violationsOf } from './pod-security/evaluate.ts';
import { enforceLabel, isNoStricter, policyOf } from './pod-security/levels.ts';
import type { DefaultLevels } from './pod-security/pod-security.ts';
import { podOf, templateOf } from './pod-security/templates.ts';
import type { Reads } from './reads.ts';

export interface LimitedRolesOptions {
  readonly reads: Reads;
  readonly authorizer: () => Promise<Authorizer>;
  readonly rbac: RbacReader;
  readonly podSecurity?: DefaultLevels | undefined;
  /** Returns the setting `api.denyServiceExternalIPs`. */
  readonly deniesExternalIPs?: (() => boolean | undefined) | undefined;
  /** Gives a namespace `sharedAnnotation`. */
  readonly markShared: (namespace: string) => Promise<void>;
}

export function limitedRoles(options: LimitedRolesOptions): Plugin {
  return {
    validate: async (asked) => {
      await rememberSharing(options, asked);
      const { name } = asked.user;
      const account = readAccountUserName(name);
      // The accounts of the controllers are in kube-system.
      if (account === null ? !namesPeople(name) : account.namespace === 'kube-system') return;
      if (isAdministrator(await options.authorizer(), asked.user)) return;
      const why = await findObjection(options, asked);
      if (why === null) return;
      if (account === null) throw refuse(asked, `a limited role ${why}`);
      // An editor can act as every account of the namespace.
      if (await isShared(options, account.namespace))
        throw refuse(asked, `an account of the shared namespace ${account.namespace} ${why}`);
    },
  };
}

/** Otherwise, an editor could take an account's token, and then free the account by deleting a binding. */
async function rememberSharing(
  { rbac, reads, markShared }: LimitedRolesOptions,
  asked: Asked,
): Promise<void> {
  const { resource, namespace, operation, dryRun } = asked;
  if (resource.group !== 'rbac.authorization.k8s.io' || namespace === '' || operation === 'CREATE' || dryRun)
    return;
  if (!isSharedByBinding(rbac, namespace)) return;
  const found = await reads.get('namespaces', '', namespace);
  if (found !== null && !isMarked(found) && !isSet(found.metadata, 'deletionTimestamp'))
    await markShared(namespace);
}

async function isShared({ rbac, reads }: LimitedRolesOptions, namespace: string): Promise<boolean> {
  return isSharedByBinding(rbac, namespace) || isMarked(await reads.get('namespaces', '', namespace));
}

function isMarked(namespace: ApiObject | null): boolean {
  return isSet(namespace, 'metadata', 'annotations', sharedAnnotation);
}

/** Returns what a limited caller may not do here, and what helps; otherwise null. */
async function findObjection(options: LimitedRolesOptions, asked: Asked): Promise<string | null> {
  const { reads, podSecurity, deniesExternalIPs } = options;
  const { object, old, namespace, resource } = asked;
  if (asked.operation === 'DELETE') return null;
  const ofHosts = await objectToHosts(reads, asked);
  if (ofHosts !== null) return ofHosts;
  if (resource.group === '' && resource.resource === 'namespaces')
    return object && lowersProtection(options, object, old)
      ? 'may not lower the Pod Security of a namespace: ask an administrator'
      : null;
  if (isOf(asked, 'services')) {
    const before = stringsAt(old, 'spec', 'externalIPs');
    const isNew = stringsAt(object, 'spec', 'externalIPs').some((address) => !before.includes(address));
    return isNew && deniesExternalIPs?.() !== false
      ? 'may not add externalIPs: use the type LoadBalancer or NodePort, or ask an administrator'
      : null;
  }
  const isEntering = isOf(asked, 'pods/exec', 'pods/attach');
  const why = isEntering
    ? objectToEntering(await reads.get('pods', namespace, asked.name))
    : objectToPod(asked);
  if (why === null || namespace === 'kube-system') return null;
  const { labels } = (await reads.get('namespaces', '', namespace))?.metadata ?? {};
  // Other levels are no reason to skip the check: a template would wait until its author removes the label.
  if ((labels?.[enforceLabel] ?? podSecurity?.()?.enforce) === 'privileged') return null;
  return `${why}. An administrator can allow it: kubectl label --overwrite namespace ${namespace} ${enforceLabel}=privileged`;
}

/** A RoleBinding to a role such as `cluster-admin` lets its subjects change the Namespace itself. */
function lowersProtection(
  { podSecurity }: LimitedRolesOptions,
  next: ApiObject,
  old: ApiObject | null,
): boolean {
  const levelOf = (namespace: ApiObject | null) =>
    policyOf({ [enforceLabel]: podSecurity?.()?.enforce ?? 'baseline', ...namespace?.metadata.labels }).of
      .enforce;
  const [before, after] = [levelOf(old), levelOf(next)];
  return !isNoStricter(before, after) || (isMarked(old) && !isMarked(next));
}

function objectToEntering(pod: ApiObject | null): string | null {
  const violations = pod === null ? [] : hostAccessOf(podOf(pod));
  return violations.length === 0 ? null : `may not enter a pod with ${inShort(violations)}`;
}

/** Templates are checked too, because a controller creates their pods with its own rights. */
function objectToPod(asked: Asked): string | null {
  const { object, old } = asked;
  if (object === null) return null;
  if (isOf(asked, 'controllerrevisions.apps'))
    return old === null && isSet(object, 'data', 'spec', 'template')
      ? 'may not write the pod templates of ControllerRevisions'
      : null;
  const pod = changedPod(asked, object);
  const violations = pod === null ? [] : violationsOf(pod, baseline);
  return violations.length === 0 ? null : `may not violate PodSecurity "baseline": ${inDetail(violations)}`;
}

/** Returns null if the request leaves the containers as they are, as scaling or a restart does. */
function changedPod(asked: Asked, object: ApiObject): CheckedPod | null {
  const { old, resource, subresource } = asked;
  if (isOf(asked, 'pods', 'pods/ephemeralcontainers'))
    return old === null || isSignificantChange(object, old) ? podOf(object) : null;
  const template = subresource === '' ? templateOf(resource, object) : null;
  const before = old && templateOf(resource, old);
  const factsOf = (pod: CheckedPod) => [pod.spec, violationsOf(pod, baseline)];
  return template && before && isDeepStrictEqual(factsOf(template), factsOf(before)) ? null : template;
}
