/**
 * Creates all admission plugins once, and runs them for every write, in the order of kube-apiserver.
 * (pkg/kubeapiserver/options/plugins.go)
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { Access } from '../http/api-server.ts';
import { certificateApproval, certificateSigning, certificateSubjectRestriction } from './certificates.ts';
import { defaultIngressClass, defaultStorageClass } from './default-classes.ts';
import { deviceAdminAccess } from './device-access.ts';
import { limitRanger } from './limit-ranger.ts';
import { namedDeviceAccess } from './named-devices.ts';
import { namespaceLifecycle } from './namespace-lifecycle.ts';
import { nodeAudiences } from './node-audiences.ts';
import { nodeRestriction } from './node-restriction.ts';
import { warnOfOwnedObjects } from './owned-objects.ts';
import type { Asked, Plugin } from './plugin.ts';
import { podTopologyLabels, refuseInfeasibleResize } from './pod-nodes.ts';
import { type DefaultLevels, podSecurity } from './pod-security/pod-security.ts';
import { type MutatingOptions, mutatingPolicies } from './policies/mutating-policies.ts';
import type { FindParams } from './policies/params.ts';
import { admissionPolicies } from './policies/policy-plugin.ts';
import { priority } from './priority.ts';
import type { Reads } from './reads.ts';
import { type QuotaStore, resourceQuota } from './resource-quota.ts';
import { runtimeClass } from './runtime-class.ts';
import { serviceAccount } from './service-account.ts';
import {
  defaultTolerationSeconds,
  denyServiceExternalIPs,
  protectVolumes,
  refuseClaimResize,
  taintNewNodes,
} from './small-plugins.ts';
import { warnOfUnusedObjects } from './unused-objects.ts';
import { celConditions } from './webhooks/conditions.ts';
import { type WebhookOptions, webhookPlugins } from './webhooks/webhooks.ts';

export interface AdmissionOptions {
  readonly reads: Reads;
  /** Resolves when this node has loaded the RBAC rules. */
  readonly authorizer: () => Promise<Authorizer>;
  /** The `tolerationSeconds` that the plugin `defaultTolerationSeconds` adds to pods. */
  readonly evictAfterSeconds: () => number;
  /** Whether the addon `load-balancer` is enabled. Default: false. */
  readonly hasLoadBalancer?: (() => boolean) | undefined;
  /** Whether a claim without a class may become replicated. Default: false. */
  readonly mayReplicate?: (() => boolean) | undefined;
  readonly deniesExternalIPs?: (() => boolean | undefined) | undefined;
  readonly podSecurity?: DefaultLevels | undefined;
  readonly quotas: QuotaStore;
  readonly webhooks: Omit<WebhookOptions, 'reads' | 'evaluate'>;
  readonly findParams: FindParams;
  readonly shapeOf: MutatingOptions['shapeOf'];
  /** Returns a random suffix of five characters for a generated name. */
  readonly makeSuffix: () => string;
  /**
   * Waits before the next attempt to read a service account. The account may be created a moment later than
   * its namespace.
   */
  readonly wait: () => Promise<void>;
  /** Additional plugins. They run before the webhooks and policies. */
  readonly more: readonly Plugin[];
}

export function openAdmission(options: AdmissionOptions): Access['admission'] {
  const plugins = pluginsOf(options);
  const validators = plugins.flatMap(({ validate }) => validate ?? []);
  return (user, annotate) => ({
    mutate: async (request) =>
      ((await mutateAll(plugins, { ...request, user, annotate })) ?? request.object) as ApiObject,
    validate: async (request) => {
      const asked = { ...request, user, annotate };
      const { operation } = asked;
      // The request handlers call `mutate` only for CREATE and UPDATE. Call the mutating plugins here for
      // DELETE and CONNECT, because some of them, such as `namespaceLifecycle`, also refuse requests.
      if (operation === 'DELETE' || operation === 'CONNECT') await mutateAll(plugins, asked);
      for (const validate of validators) await validate(asked);
    },
  });
}

async function mutateAll(plugins: readonly Plugin[], asked: Asked): Promise<ApiObject | null> {
  let changed = asked;
  for (const { mutate } of plugins) {
    if (mutate === undefined) continue;
    const object = await mutate(changed);
    if (object !== changed.object) changed = { ...changed, object };
  }
  return changed.object;
}

function pluginsOf(options: AdmissionOptions): readonly Plugin[] {
  const { reads, authorizer, quotas, more, deniesExternalIPs = () => false } = options;
  const evaluate = celConditions(authorizer);
  const { mutating, validating } = webhookPlugins({ ...options.webhooks, reads, evaluate });
  const { equivalents } = options.webhooks;
  const builtIn = [
    namespaceLifecycle(reads),
    limitRanger(reads),
    serviceAccount(options),
    nodeRestriction(reads),
    taintNewNodes,
    podSecurity(reads, options.podSecurity),
    priority(reads),
    defaultTolerationSeconds(options.evictAfterSeconds),
    defaultStorageClass(reads, options.mayReplicate),
    protectVolumes,
    refuseClaimResize(reads),
    runtimeClass(reads),
    certificateApproval(authorizer),
    certificateSigning(authorizer),
    certificateSubjectRestriction,
    defaultIngressClass(reads),
    denyServiceExternalIPs(deniesExternalIPs),
    nodeAudiences(reads, authorizer),
    deviceAdminAccess(reads),
    podTopologyLabels(reads),
    refuseInfeasibleResize(reads),
    namedDeviceAccess(options.findParams),
    warnOfUnusedObjects(reads, options.hasLoadBalancer),
    warnOfOwnedObjects(reads),
    ...more,
  ];
  return [
    ...builtIn,
    withPolicies(options, mutating, builtIn),
    admissionPolicies({ reads, authorizer, equivalents, findParams: options.findParams }),
    validating,
    // The quota comes last, so that a request refused by another plugin does not count as usage.
    resourceQuota(reads, quotas),
  ];
}

/**
 * Runs the mutating policies and then the webhooks. After a change, the built-in plugins run again, so that
 * an added container gets its token and its default limits.
 */
function withPolicies(options: AdmissionOptions, webhooks: Plugin, builtIn: readonly Plugin[]): Plugin {
  const runPolicies = mutatingPolicies({ ...options, ...options.webhooks });
  return {
    mutate: async (asked) => {
      if (asked.object === null) return await mutateAll([webhooks], asked);
      const first = await runPolicies(asked, asked.object);
      const object = await mutateAll([webhooks], { ...asked, object: first.object });
      if (object === asked.object) return object;
      return await first.reinvoke((await mutateAll(builtIn, { ...asked, object }))!);
    },
  };
}
