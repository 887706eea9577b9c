/**
 * A release is the objects of one chart with hooks. For each version, it passes through a list of steps, and
 * the inventory records how many are done. So the next leader continues where the last one stopped. Pure.
 */
import { isSet } from '../../../kubernetes/api/objects/read-path.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import { compareKinds } from '../apply-order.ts';
import type { ReleaseProgress } from '../inventory.ts';
import { hashOf, isJob } from '../job-runs.ts';
import { holdsData, isKept, type WantedObject } from '../plan-manifests.ts';
import { annotationOf, deletePoliciesOf, eventsOf, releaseAnnotation, weightOf } from './annotations.ts';

export interface HookStep {
  readonly kind: 'run' | 'delete';
  /** Such as `pre-install`. */
  readonly event: string;
  readonly hook: WantedObject;
}

/** In this step, the release's ordinary objects are applied. */
interface ObjectsStep {
  readonly kind: 'objects';
  readonly keys: readonly string[];
}

export interface Release {
  readonly name: string;
  readonly steps: readonly (HookStep | ObjectsStep)[];
  readonly progress: ReleaseProgress;
  /** The keys that `planManifests` must not apply now: the hooks, and the objects that wait for them. */
  readonly held: readonly string[];
}

export function planReleases(
  wanted: readonly WantedObject[],
  origin: string,
  recorded: ReadonlyMap<string, ReleaseProgress>,
): readonly Release[] {
  return [...Map.groupBy(wanted, ({ manifest }) => annotationOf(manifest, releaseAnnotation))]
    .filter(([name]) => /^\S+$/.test(name))
    .map(([name, members]) => planRelease(name, members, origin, recorded.get(name)));
}

function planRelease(
  name: string,
  members: readonly WantedObject[],
  origin: string,
  last: ReleaseProgress | undefined,
): Release {
  const { hooks = [], objects = [] } = Object.groupBy(members, ({ manifest }) =>
    eventsOf(manifest).length > 0 ? 'hooks' : 'objects',
  );
  const run = hashOf([origin, ...members.map(({ manifest }) => stringifyJson(manifest))].join('\n'));
  const isBegun = last?.run === run;
  const action = isBegun ? last.action : chooseAction(last, objects);
  const before = stepsOf(`pre-${action}`, hooks);
  const steps: Release['steps'] = [
    ...before,
    { kind: 'objects', keys: objects.map(({ key }) => key) },
    ...stepsOf(`post-${action}`, hooks),
  ];
  const done = isBegun ? last.done : 0;
  // The objects also wait until the action is recorded, because they would make an install look like an
  // upgrade.
  const held = isBegun && done >= before.length ? hooks : members;
  return {
    name,
    steps,
    progress: { run, action, done, total: steps.length },
    held: held.map(({ key }) => key),
  };
}

function chooseAction(
  last: ReleaseProgress | undefined,
  objects: readonly WantedObject[],
): ReleaseProgress['action'] {
  if (last !== undefined) return last.done < last.total ? last.action : 'upgrade';
  // A release that was applied without hooks has no record, but its objects exist. Secrets outlast an undo.
  return objects.some(
    ({ live }) => live !== null && live.kind !== 'Secret' && !holdsData(live) && !isKept(live),
  )
    ? 'upgrade'
    : 'install';
}

/** Hooks are deleted only after the last one has run, because a Job needs the account and roles before it. */
function stepsOf(event: string, all: readonly WantedObject[]): readonly HookStep[] {
  const hooks = all.filter(({ manifest }) => eventsOf(manifest).includes(event)).sort(compareHooks);
  return [
    ...hooks.map((hook): HookStep => ({ kind: 'run', event, hook })),
    ...hooks
      .filter(isTemporary)
      .reverse()
      .map((hook): HookStep => ({ kind: 'delete', event, hook })),
  ];
}

function compareHooks({ manifest: a }: WantedObject, { manifest: b }: WantedObject): number {
  const [first = '', second = ''] = [a.metadata.name, b.metadata.name];
  return (
    weightOf(a) - weightOf(b) ||
    compareKinds(a.kind, b.kind) ||
    Number(first > second) - Number(first < second)
  );
}

export function isTemporary({ manifest }: WantedObject): boolean {
  const expires = isJob(manifest) && isSet(manifest, 'spec', 'ttlSecondsAfterFinished');
  return !holdsData(manifest) && (expires || deletePoliciesOf(manifest).includes('hook-succeeded'));
}

/** Whether the ordinary objects of a release still wait for its hooks. */
export function holdsObjects({ steps, held }: Release): boolean {
  return steps.some((step) => step.kind === 'objects' && step.keys.some((key) => held.includes(key)));
}
