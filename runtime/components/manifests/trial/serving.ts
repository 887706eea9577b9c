/**
 * Judges services that have no health check by what their previous version did. A service that listened must
 * listen again, and one that kept running must not end. Pure.
 */
import { dockerRulesOf, portsCondition } from '../../../kubernetes/api/docker-rules.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ContainerStatus, Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { replicasOf, templateOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { idOf, ownerOf } from '../../problems/application-problems.ts';
import { subjectOf } from '../objects/workloads.ts';
import { aspectOf, type Finding } from './observation.ts';

/** A program that has run for this long is not one that prepares something and ends. */
const lastingMilliseconds = 300_000;

/** These findings are no problems of the site. They count only if the baseline lacks them. */
export function servingFindings(workload: ApiObject, all: readonly Pod[], isChanged: boolean): Finding[] {
  const subject = subjectOf(workload);
  const pods = all.filter(({ metadata }) => !metadata?.deletionTimestamp);
  const finding = (aspect: 'ports' | 'end', text: string): Finding => ({
    subject: aspectOf(subject, aspect),
    severity: 'warning',
    title: `${subject} ${text}, unlike its previous version.`,
  });
  // The finding also holds between two pods, so that the baseline keeps it for a port that is never open.
  const isSilent =
    namesWith('hasPortCheck', workload).length > 0 &&
    replicasOf(workload) > 0 &&
    !pods.some(({ status }) =>
      status?.conditions?.some((one) => one.type === portsCondition && one.status === 'True'),
    );
  const hasEnded =
    isChanged &&
    statusesOf(pods, namesWith('mayFinish', workload)).some((one) => one.ready && one.state?.terminated);
  return [
    ...(isSilent ? [finding('ports', 'listens on none of its ports')] : []),
    ...(hasEnded ? [finding('end', 'has ended with exit code 0')] : []),
  ];
}

/** Returns the subjects of the findings about which the previous release has shown nothing. */
export function incomparableAspects(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
  pods: readonly Pod[],
  now: number,
): readonly string[] {
  const earlier = new Map(before.map((one) => [subjectOf(one), one]));
  const podsOf = Map.groupBy(pods, (pod) => idOf(ownerOf(pod)));
  // The machine may just have restarted for this release, so the run before counts too.
  const keepsRunning = ({ state, lastState }: ContainerStatus): boolean => {
    const { startedAt = '', finishedAt = '' } = lastState?.terminated ?? {};
    const runs = [
      now - Date.parse(state?.running?.startedAt ?? ''),
      Date.parse(finishedAt) - Date.parse(startedAt),
    ];
    return state?.running !== undefined && runs.some((one) => one >= lastingMilliseconds);
  };
  return after.flatMap((workload) => {
    const subject = subjectOf(workload);
    const checked = namesWith('hasPortCheck', earlier.get(subject));
    const isNewCheck = namesWith('hasPortCheck', workload).some((name) => !checked.includes(name));
    const mayEnd = namesWith('mayFinish', workload).some(
      (name) => !statusesOf(podsOf.get(subject) ?? [], [name]).some(keepsRunning),
    );
    return [
      ...(isNewCheck ? [aspectOf(subject, 'ports')] : []),
      ...(mayEnd ? [aspectOf(subject, 'end')] : []),
    ];
  });
}

function namesWith(rule: 'hasPortCheck' | 'mayFinish', workload: unknown): readonly string[] {
  const { containers = {} } = dockerRulesOf(templateOf(workload) as Pod) ?? {};
  return Object.keys(containers).filter((name) => containers[name]?.[rule]);
}

function statusesOf(pods: readonly Pod[], names: readonly string[]): readonly ContainerStatus[] {
  return pods
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .filter(({ name }) => names.includes(name));
}
