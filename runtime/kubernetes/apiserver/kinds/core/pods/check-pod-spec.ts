/** Checks the spec of a pod, or of a template for pods. (pkg/apis/core/validation, ValidatePodSpec) Pure. */
import {
  dnsLabel,
  dnsSubdomain,
  dnsSubdomainWithUnderscores,
  labelKey,
} from '../../../../api/objects/name-rules.ts';
import type { PodDNSConfig, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { duplicate, forbiddenField, invalidValue, required } from '../../field-errors.ts';
import { checkAddress } from '../../meta/addresses.ts';
import {
  checkFilledOneOf,
  checkLength,
  checkName,
  checkOptionalName,
  checkRange,
  ifSet,
  inList,
  repeatTest,
  when,
} from '../../meta/field-checks.ts';
import { checkLabels } from '../../meta/label-selector.ts';
import { serviceAccountName } from '../../meta/names.ts';
import { checkRequirements } from '../resource-requirements.ts';
import { checkTolerations } from '../taints.ts';
import { checkAffinity, checkSpread } from './check-affinity.ts';
import { checkContainers } from './check-containers.ts';
import { checkPodSecurity } from './check-security.ts';
import { checkHostUsers, checkPodClaims } from './check-unsupported.ts';
import { checkVolumes } from './check-volumes.ts';
import { checkHostProcesses, checkSystem } from './check-windows.ts';
import { checkPodResources } from './pod-resources.ts';

const dnsPolicies = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'];
const maxDeadlineSeconds = 2147483647;

export interface PodSpecContext {
  readonly isPod: boolean;
  /** The name of the pod; null for a template, because the names of its pods are not known yet. */
  readonly podName: string | null;
}

export function checkPodSpec(spec: PodSpec, field: string, context: PodSpecContext): readonly FieldError[] {
  const volumes = checkVolumes(spec.volumes, context.podName, `${field}.volumes`);
  return [
    ...when(
      spec.terminationGracePeriodSeconds === undefined,
      required(`${field}.terminationGracePeriodSeconds`),
    ),
    ...volumes.errors,
    ...ifSet(spec.resourceClaims, `${field}.resourceClaims`, checkPodClaims),
    ...checkContainers(spec, volumes.valid, field),
    ...checkPodResources(spec, `${field}.resources`),
    ...checkHostNetwork(spec, field, context.isPod),
    ...checkFilledOneOf(spec.restartPolicy, `${field}.restartPolicy`, ['Always', 'OnFailure', 'Never']),
    ...checkFilledOneOf(spec.dnsPolicy, `${field}.dnsPolicy`, dnsPolicies),
    ...checkLabels(spec.nodeSelector ?? {}, `${field}.nodeSelector`),
    ...checkPodSecurity(spec, `${field}.securityContext`),
    ...checkAffinity(spec.affinity, `${field}.affinity`),
    ...checkDns(spec, `${field}.dnsConfig`),
    ...inList(spec.readinessGates, `${field}.readinessGates`, ({ conditionType }, at) =>
      checkName(labelKey, conditionType, `${at}.conditionType`),
    ),
    ...checkGates(spec, `${field}.schedulingGates`),
    ...checkSpread(spec.topologySpreadConstraints, `${field}.topologySpreadConstraints`),
    ...checkHostProcesses(spec, field),
    ...checkHostUsers(spec, field),
    ...checkHostnameOverride(spec, `${field}.hostnameOverride`),
    ...checkNames(spec, field),
    ...checkRange(spec.activeDeadlineSeconds, `${field}.activeDeadlineSeconds`, 1, maxDeadlineSeconds),
    ...checkTolerations(spec.tolerations, `${field}.tolerations`),
    ...inList(spec.hostAliases, `${field}.hostAliases`, ({ ip, hostnames }, at) => [
      ...checkAddress(ip, `${at}.ip`),
      ...inList(hostnames, `${at}.hostnames`, (name, place) => checkName(dnsSubdomain, name, place)),
    ]),
    ...checkRest(spec, field),
    ...checkSystem(spec, field),
  ];
}

function checkNames(spec: PodSpec, field: string): readonly FieldError[] {
  return [
    ...checkOptionalName(serviceAccountName, spec.serviceAccountName, `${field}.serviceAccountName`),
    ...checkOptionalName(dnsSubdomain, spec.nodeName, `${field}.nodeName`),
    ...checkOptionalName(dnsLabel, spec.hostname, `${field}.hostname`),
    ...checkOptionalName(dnsLabel, spec.subdomain, `${field}.subdomain`),
    ...checkOptionalName(dnsSubdomain, spec.priorityClassName, `${field}.priorityClassName`),
  ];
}

function checkHostnameOverride(spec: PodSpec, field: string): readonly FieldError[] {
  return ifSet(spec.hostnameOverride, field, (name) => [
    ...(['setHostnameAsFQDN', 'hostNetwork'] as const)
      .filter((other) => spec[other] === true)
      .map((other) => forbiddenField(field, `may not be specified when ${other} is true`)),
    ...checkLength(name, field, 64),
    ...checkName(dnsSubdomain, name, field),
  ]);
}

function checkSearchDomain(domain: string, field: string): readonly FieldError[] {
  if (domain === '.') return [];
  return checkName(dnsSubdomainWithUnderscores, domain.replace(/\.$/, ''), field);
}

function checkRest(spec: PodSpec, field: string): readonly FieldError[] {
  const { runtimeClassName, preemptionPolicy, overhead } = spec;
  const policies = ['PreemptLowerPriority', 'Never'];
  return [
    ...(runtimeClassName === undefined
      ? []
      : checkName(dnsSubdomain, runtimeClassName, `${field}.runtimeClassName`)),
    ...(preemptionPolicy === undefined
      ? []
      : checkFilledOneOf(preemptionPolicy, `${field}.preemptionPolicy`, policies)),
    ...(overhead === undefined ? [] : checkRequirements({ limits: overhead }, `${field}.overhead`, [])),
  ];
}

/**
 * Checks the host ports of a pod with `hostNetwork`. Such a pod uses its container ports on the node, so
 * `hostPort` must equal `containerPort`. A template may omit `hostPort`, because the server fills it in for
 * the pods.
 */
function checkHostNetwork(spec: PodSpec, field: string, isPod: boolean): readonly FieldError[] {
  if (spec.hostNetwork !== true) return [];
  const why = 'must match `containerPort` when `hostNetwork` is true';
  return inList(spec.containers, `${field}.containers`, ({ ports }, at) =>
    inList(ports, `${at}.ports`, ({ hostPort = 0, containerPort }, place) =>
      when(
        (isPod || hostPort !== 0) && hostPort !== containerPort,
        invalidValue(`${place}.hostPort`, hostPort, why),
      ),
    ),
  );
}

function checkGates({ schedulingGates }: PodSpec, field: string): readonly FieldError[] {
  const repeats = repeatTest();
  return inList(schedulingGates, field, ({ name }, at) => [
    ...checkName(labelKey, name, at),
    ...when(repeats(name), duplicate(at, name)),
  ]);
}

function checkDns({ dnsPolicy, dnsConfig }: PodSpec, field: string): readonly FieldError[] {
  const hasNone = dnsPolicy === 'None';
  if (hasNone && dnsConfig === undefined) {
    return [required(field, 'must provide `dnsConfig` when `dnsPolicy` is None')];
  }
  if (hasNone && (dnsConfig?.nameservers ?? []).length === 0) {
    const why = 'must provide at least one DNS nameserver when `dnsPolicy` is None';
    return [required(`${field}.nameservers`, why)];
  }
  return dnsConfig === undefined ? [] : checkDnsConfig(dnsConfig, field);
}

/**
 * Checks the DNS settings of a pod. The limits are those of kube-apiserver. The C library also uses at most
 * three nameservers.
 */
function checkDnsConfig(config: PodDNSConfig, field: string): readonly FieldError[] {
  const { nameservers = [], searches = [], options } = config;
  const at = `${field}.searches`;
  const tooWide = 'must not have more than 2048 characters (including spaces) in the search list';
  return [
    ...when(
      nameservers.length > 3,
      invalidValue(`${field}.nameservers`, nameservers, 'must not have more than 3 nameservers'),
    ),
    ...inList(nameservers, `${field}.nameservers`, checkAddress),
    ...when(searches.length > 32, invalidValue(at, searches, 'must not have more than 32 search paths')),
    ...when(searches.join(' ').length > 2048, invalidValue(at, searches, tooWide)),
    ...inList(searches, at, checkSearchDomain),
    ...inList(options, `${field}.options`, ({ name = '' }, place) =>
      when(name === '', required(place, 'must not be empty')),
    ),
  ];
}

/**
 * Checks that a pod without a service account has no volumes with service account tokens. Do not call this
 * for templates, because their pods get a service account later.
 */
export function checkPodTokens(spec: PodSpec, field: string): readonly FieldError[] {
  if ((spec.serviceAccountName ?? '') !== '') return [];
  const why = 'must not be specified when serviceAccountName is not set';
  return inList(spec.volumes, `${field}.volumes`, ({ projected }, at) =>
    inList(projected?.sources, `${at}.projected.sources`, ({ serviceAccountToken }, place) =>
      when(serviceAccountToken !== undefined, forbiddenField(`${place}.serviceAccountToken`, why)),
    ),
  );
}
