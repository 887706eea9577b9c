/**
 * A Helm release is the objects of one chart with hooks. For each version, it passes through a list of steps.
 * The inventory records how many are done, so the next leader continues where the last one stopped. Pure.
 */
import { isSet } from '../../../kubernetes/api/objects/read-path.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import type { HelmProgress } from '../apply/inventory.ts';
import {
  annotationOf,
  deletePoliciesOf,
  eventsOf,
  helmReleaseAnnotation,
  weightOf,
} from '../objects/annotations.ts';
import { compareKinds } from './apply-order.ts';
import { hashOf, isJob } from './job-runs.ts';
import { holdsData, isKept, type WantedObject } from './plan-manifests.ts';

export interface HookStep {
  readonly kind: 'run' | 'delete';
  /** Such as `pre-install`. */
  readonly event: string;
  readonly hook: WantedObject;
}

/** In this step, the Helm release's ordinary objects are applied. */
interface ObjectsStep {
  readonly kind: 'objects';
  readonly keys: readonly string[];
}

export interface HelmRelease {
  readonly name: string;
  readonly steps: readonly (HookStep | ObjectsStep)[];
  readonly progress: HelmProgress;
  /** The keys that `planManifests` must not apply now: the hooks, and the objects that wait for them. */
  readonly held: readonly string[];
}

export function planHelmReleases(
  wanted: readonly WantedObject[],
  origin: string,
  recorded: ReadonlyMap<string, HelmProgress>,
): readonly HelmRelease[] {
  return [...Map.groupBy(wanted, ({ manifest }) => annotationOf(manifest, helmReleaseAnnotation))]
    .filter(([name]) => /^\S+$/.test(name))
    .map(([name, members]) => planHelmRelease(name, members, origin, recorded.get(name)));
}

function planHelmRelease(
  name: string,
  members: readonly WantedObject[],
  origin: string,
  last: HelmProgress | undefined,
): HelmRelease {
  const { hooks = [], objects = [] } = Object.groupBy(members, ({ manifest }) =>
    eventsOf(manifest).length > 0 ? 'hooks' : 'objects',
  );
  const run = hashOf([origin, ...members.map(({ manifest }) => stringifyJson(manifest))].join('\n'));
  const isBegun = last?.run === run;
  const action = isBegun ? last.action : chooseAction(last, objects);
  const before = stepsOf(`pre-${action}`, hooks);
  const steps: HelmRelease['steps'] = [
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
  last: HelmProgress | undefined,
  objects: readonly WantedObject[],
): HelmProgress['action'] {
  if (last !== undefined) return last.done < last.total ? last.action : 'upgrade';
  // A chart that was applied without hooks has no record, but its objects exist. Secrets outlast an undo.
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

/** Whether the ordinary objects of a Helm release still wait for its hooks. */
export function holdsObjects({ steps, held }: HelmRelease): boolean {
  return steps.some((step) => step.kind === 'objects' && step.keys.some((key) => held.includes(key)));
}
