/**
 * The rule of one writer (docs/decisions/releases.md): which pods must never write to a claim at the same
 * time. A task is a Job or a Pod. All functions take manifests as well as stored objects. Pure.
 */
import { listAt, objectAt, stringAt } from '../../api/objects/read-path.ts';
import { replicasOf, templateOf, writtenClaims } from './claim-use.ts';
import { callsWorkload } from './service-calls.ts';

/** `"true"` on either side allows two writers. A task can also have `"false"`, or the names of workloads. */
export const sharingAnnotation = 'trivet/shares-claims';

/** Returns the claim `NAMESPACE/NAME`, or nothing if it is unknown. */
export type FindClaim = (key: string) => unknown;

export interface Neighbourhood {
  readonly findClaim: FindClaim;
  /** The Services of the namespace. */
  readonly services: readonly unknown[];
}

/** Whether this is a Deployment whose only pod must end before the next one starts. */
export function isSingleWriter(workload: unknown, findClaim: FindClaim): boolean {
  return (
    stringAt(workload, 'kind') === 'Deployment' &&
    replicasOf(workload) === 1 &&
    sharingOf(workload) !== 'true' &&
    exclusiveClaims(workload, findClaim).length > 0
  );
}

/** Returns the written claims that are not made for many writers. An unknown claim counts too. */
export function exclusiveClaims(object: unknown, findClaim: FindClaim): readonly string[] {
  return writtenClaims(object).filter(
    (key) => !listAt(findClaim(key), 'spec', 'accessModes').includes('ReadWriteMany'),
  );
}

/**
 * Whether the task may be a migration. A Job with an owner, such as a CronJob, is routine work beside the
 * application. So is a Pod that is no hook, and a hook that Helm runs only after the workloads.
 */
export function isMigration(task: unknown): boolean {
  const sharing = sharingOf(task);
  const events = stringAt(task, 'metadata', 'annotations', 'helm.sh/hook');
  const hasOwner = listAt(task, 'metadata', 'ownerReferences').length > 0;
  const isJob = stringAt(task, 'kind') === 'Job';
  if (!isJob && (hasOwner || events === '')) return false;
  if (sharing !== '') return sharing !== 'true';
  return !hasOwner && (events === '' || /pre-(install|upgrade|rollback)/i.test(events));
}

/**
 * Returns a claim for which the workload must be stopped while the task runs.
 * @param writer the pod in question, because each pod of a StatefulSet has other claims
 */
export function contestedClaim(
  task: unknown,
  workload: unknown,
  around: Neighbourhood,
  writer = workload,
): string | undefined {
  if (!isMigration(task) || sharingOf(workload) === 'true') return undefined;
  const written = writtenClaims(writer);
  const claim = exclusiveClaims(task, around.findClaim).find((key) => written.includes(key));
  return claim === undefined || needsWorkload(task, workload, around) ? undefined : claim;
}

/**
 * Whether the hooks of an upgrade keep a workload stopped until it has its new template. A hook that needs
 * the workload could otherwise never finish.
 */
export function hooksHaveTaken(
  { begun, later }: { readonly begun: readonly unknown[]; readonly later: readonly unknown[] },
  workload: unknown,
  around: Neighbourhood,
): boolean {
  const last = begun.findLastIndex((hook) => contestedClaim(hook, workload, around) !== undefined);
  const following = [...begun.slice(last + 1), ...later];
  return last >= 0 && !following.some((hook) => needsWorkload(hook, workload, around));
}

function needsWorkload(task: unknown, workload: unknown, { services }: Neighbourhood): boolean {
  const sharing = sharingOf(task);
  if (sharing.split(/[\s,]+/).includes(stringAt(workload, 'metadata', 'name'))) return true;
  return sharing !== 'false' && callsWorkload(task, workload, services);
}

export function sharingOf(object: unknown): string {
  const valueIn = (holder: unknown) => stringAt(holder, 'metadata', 'annotations', sharingAnnotation);
  return valueIn(object) || valueIn(templateOf(object));
}

/**
 * Whether a pod or workload has the program of the manifest `wanted`: its images, commands and variables, and
 * its annotations, which often have a checksum of the settings. Defaults and additions do not count.
 */
export function hasProgramOf(wanted: unknown, actual: unknown): boolean {
  const programOf = (object: unknown) => {
    const template = templateOf(object);
    const containers = ['initContainers', 'containers'].flatMap((list) => listAt(template, 'spec', list));
    return {
      annotations: objectAt(template, 'metadata', 'annotations'),
      containers: containers.map((one) => {
        const { name, image, command, args, env, envFrom } = objectAt(one);
        const words = [command, args].map((list) => listAt(list).map(String));
        return { name, image, words: JSON.stringify(words), env, envFrom };
      }),
    };
  };
  return isPartOf(programOf(wanted), programOf(actual));
}

function isPartOf(part: unknown, whole: unknown): boolean {
  if (Array.isArray(part)) return part.every((item) => listAt(whole).some((one) => isPartOf(item, one)));
  if (typeof part !== 'object' || part === null) return !part || String(part) === String(whole);
  return Object.entries(part).every(([key, value]) => isPartOf(value, objectAt(whole)[key]));
}
