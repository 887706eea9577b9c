/** Turns a Compose project into objects. docs/compose.md describes the result for users. Pure. */

import { nameLabel } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { addClaim, claimsIn, classOf, reportMissingClaims, tiedGroups } from './claims.ts';
import { unlessEmpty } from './conversion.ts';
import { gpuRequestsOf } from './gpus.ts';
import { orderOneTime, sharingOf } from './one-time-order.ts';
import { reportOtherKeys } from './other-keys.ts';
import { podOf } from './pod.ts';
import { dependenciesOf, groupServices, type PodGroup, replicasOf } from './pod-groups.ts';
import type { PodInputs } from './pod-volumes.ts';
import { addPolicies } from './policies.ts';
import { addPublishing, isLoopback, publishedPorts } from './ports.ts';
import { addNames } from './service-names.ts';

/** A one-time service often fails at first because its database is being replaced. */
const maxJobRetries = 4;

/** Adds the objects and findings to `inputs.conversion`, and returns the pods. */
export function convertProject(inputs: PodInputs): readonly PodGroup[] {
  const { conversion } = inputs;
  reportOtherKeys(conversion);
  const byService = groupServices(conversion);
  const groups = [...new Set(byService.values())];
  const claims = new Map(groups.map((group) => [group, claimsIn(mountsOf(group, inputs))]));
  for (const claim of new Set([...claims.values()].flat())) addClaim(conversion, claim);
  const tied = tiedGroups(claims);
  const annotationsOf = orderOneTime(conversion, byService);
  for (const group of groups) {
    const pod = podOf(group, byService, inputs);
    const isPinned = claims.get(group)!.every((claim) => classOf(claim, conversion) === 'local');
    const template = { ...pod, spec: { ...pod.spec, affinity: affinityTo(tied.get(group)!, isPinned) } };
    const { name, leader, runsOnce } = group;
    const annotations = {
      ...annotationsOf(group),
      ...reportMissingClaims(conversion, mountsOf(group, inputs)),
      ...(claims.get(group)!.length > 0 && sharingOf(group, byService)),
    };
    const metadata = { name, labels: { [nameLabel]: name }, annotations: unlessEmpty(annotations) };
    if (group.isJob) {
      const { schedule } = leader.extension;
      // A nightly job that has failed halfway may not be safe to repeat.
      const spec = {
        backoffLimit: runsOnce ? maxJobRetries : 0,
        template: { ...template, spec: { ...template.spec, restartPolicy: 'Never' } },
      };
      if (runsOnce) conversion.add(leader.at, 'batch/v1', 'Job', metadata, { spec });
      else
        conversion.add([...leader.at, 'x-trivet', 'schedule'], 'batch/v1', 'CronJob', metadata, {
          spec: {
            schedule,
            timeZone: conversion.site.timeZone,
            concurrencyPolicy: 'Forbid',
            jobTemplate: { spec },
          },
        });
      continue;
    }
    const common = { selector: { matchLabels: { [nameLabel]: name } }, template };
    // The new program may convert a database when it starts, which the old one must not see.
    const usesDatabase = group.members
      .flatMap(({ service }) => dependenciesOf(service).flatMap((key) => byService.get(key) ?? []))
      .some((other) => claims.get(other)!.length > 0);
    const stopsFirst = mustNotOverlap(group, inputs) || (usesDatabase && replicasOf(leader.service) === 1);
    const strategy = { type: stopsFirst ? 'Recreate' : 'RollingUpdate' };
    if (leader.service.deploy?.mode === 'global')
      conversion.add(leader.at, 'apps/v1', 'DaemonSet', metadata, { spec: common });
    else
      conversion.add(leader.at, 'apps/v1', 'Deployment', metadata, {
        spec: { replicas: replicasOf(leader.service), strategy, ...common },
      });
  }
  addNames(conversion, byService);
  addPublishing(conversion, groups);
  addPolicies(conversion, groups);
  return groups;
}

function mountsOf({ members }: PodGroup, { mounts }: PodInputs) {
  return members.flatMap(({ key }) => mounts.get(key) ?? []);
}

/** Whether the old and the new pod would compete for data, a port or a device. */
function mustNotOverlap(group: PodGroup, inputs: PodInputs): boolean {
  const hasHostPort = (member: PodGroup['leader']) =>
    inputs.conversion.site.publishing === 'none' &&
    publishedPorts(member, group).some((port) => !isLoopback(port));
  return (
    group.hasHostNetwork ||
    group.members.some(
      (member) =>
        member.service.privileged ||
        member.service.devices?.length ||
        gpuRequestsOf(member.service).length > 0 ||
        hasHostPort(member),
    ) ||
    mountsOf(group, inputs).some(
      ({ source }) => source.kind === 'claim' || (source.kind === 'volume' && !('emptyDir' in source.volume)),
    )
  );
}

/** A required affinity would keep pods with replicated claims waiting for their lost machine. */
function affinityTo(groups: readonly PodGroup[], isRequired: boolean): object | undefined {
  if (groups.length === 0) return undefined;
  const term = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: {
      matchExpressions: [{ key: nameLabel, operator: 'In', values: groups.map(({ name }) => name) }],
    },
  };
  return {
    podAffinity: isRequired
      ? { requiredDuringSchedulingIgnoredDuringExecution: [term] }
      : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }] },
  };
}
