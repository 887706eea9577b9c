/**
 * Plays an update without a cluster. The cluster's own plan decides what is applied, replaced and deleted,
 * and the API server's own code decides what it refuses.
 */

import path from 'node:path';
import {
  hasGeneratedValues,
  withStandIns,
} from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import {
  annotationOf,
  eventsOf,
  helmReleaseAnnotation,
} from '../../../../runtime/components/manifests/objects/annotations.ts';
import { formOf } from '../../../../runtime/components/manifests/objects/forms.ts';
import { chooseObjects } from '../../../../runtime/components/manifests/plan/choose-objects.ts';
import { isTemporary } from '../../../../runtime/components/manifests/plan/plan-helm-releases.ts';
import { isTask, planHook } from '../../../../runtime/components/manifests/plan/plan-hook.ts';
import {
  type Apply,
  holdsData,
  type ManifestsPlan,
  planManifests,
  type WantedObject,
} from '../../../../runtime/components/manifests/plan/plan-manifests.ts';
import { findAbandoned } from '../../../../runtime/components/manifests/prepare/abandoned-claims.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { readRules } from '../../../../runtime/components/manifests/trial/read-rules.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { isSet, listAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { RecipeImage } from '../../recipe/images-schema.ts';
import { isDefinition, kindsWith } from '../api-kinds.ts';
import { describeRefusal, openApi } from '../check-manifests.ts';
import type { ApplicationContext } from '../context.ts';
import { asWanted, type DrySite, installDry, setId } from './dry-site.ts';
import { type Change, findRefusedChanges } from './refused-changes.ts';
import { describeRemovals, type Removals } from './removals.ts';

export interface PreviousVersion {
  readonly file: string;
  readonly objects: readonly ApiObject[];
  /** Only the recipe of a build knows the content of its images. */
  readonly images?: readonly RecipeImage[];
  /** Whether the user has named this version. Only then is a refused change an error. */
  readonly isNamed: boolean;
}

/** @throws BuildError if sites would refuse the update from a version that the user has named */
export async function compareWithPrevious(
  manifests: readonly ParsedManifest[],
  previous: PreviousVersion,
  { warn }: Pick<ApplicationContext, 'warn'>,
): Promise<Removals | undefined> {
  const faults: string[] = [];
  const fault = previous.isNamed ? (text: string): void => void faults.push(text) : warn;
  const removals = await playUpdate(manifests, previous, { warn, fault });
  if (faults.length === 0) return removals;
  throw new BuildError('recipe', [...faults, ...(removals ? [describeRemovals(removals)] : [])].join('\n'));
}

async function playUpdate(
  manifests: readonly ParsedManifest[],
  previous: PreviousVersion,
  context: Pick<ApplicationContext, 'warn' | 'fault'>,
): Promise<Removals | undefined> {
  const api = await openApi(context);
  if (api === null) return undefined;
  const kinds = kindsWith([...previous.objects, ...manifests.map(({ object }) => object)]);
  // Some sites have installed the earlier version, and others have upgraded to it.
  const earlier = previous.objects.flatMap((one) => formOf(one, 'install') ?? formOf(one, 'upgrade') ?? []);
  const installed = await installDry(api, earlier.map(withStandIns), kinds);
  const site = new Map([...installed].filter(([, one]) => !(isHook(one.manifest) && isTemporary(one))));
  const listed = manifests.map(({ object }) => asWanted({ ...object }, kinds, site));
  const sources = new Map(listed.map(({ key }, index) => [key, manifests[index]!]));
  const { plan, wanted } = planUpdate(listed, site);
  const objects = wanted.map(({ manifest }) => manifest);
  for (const apply of plan.applies.filter(changesInPlace)) {
    const old = site.get(apply.key);
    if (old === undefined) continue;
    const source = sources.get(apply.key)!;
    const change = { earlier: old.manifest, live: old.live, body: apply.body };
    for (const { field, message } of await findRefusedChanges(api, change)) {
      const isAdopted = field === 'data' && hasGeneratedValues(source.object);
      const doubt = isAdopted ? ', unless only generated values differ' : findDoubt(change, field, objects);
      const text = `sites with ${path.basename(previous.file)} refuse this change${doubt}: ${message}`;
      (doubt === '' ? context.fault : context.warn)(describeRefusal(source, { field, message: text }));
    }
  }
  const { ignore } = readRules(objects).rules;
  for (const { subject, title, advice, successor } of findAbandoned(earlier, objects)) {
    const source = sources.get(wanted[objects.indexOf(successor)]!.key)!;
    if (!ignore.includes(subject))
      context.fault(
        `${source.placeOf()}: sites with ${path.basename(previous.file)} refuse this release: ${title} ${advice}`,
      );
  }
  return { previous: previous.file, ...listRemovals(site, wanted, plan) };
}

function planUpdate(listed: readonly WantedObject[], site: DrySite) {
  const complete = { run: '', action: 'install', done: 1, total: 1 } as const;
  const charts = new Map([...site.values()].map(({ manifest }) => [chartOf(manifest), complete]));
  const dropped = droppedAt(site, listed).map((one) => ({ ...one, isInUse: false }));
  const chosen = chooseObjects({ wanted: listed, dropped }, '', charts);
  const wanted = chosen.wanted.map((one) => ({ ...one, manifest: withStandIns(one.manifest) }));
  return { wanted, plan: planManifests(setId, wanted, chosen.dropped) };
}

function droppedAt(site: DrySite, wanted: readonly WantedObject[]) {
  const keys = new Set(wanted.map(({ key }) => key));
  return [...site.values()].filter(({ key }) => !keys.has(key));
}

function listRemovals(site: DrySite, wanted: readonly WantedObject[], plan: ManifestsPlan) {
  const { deleted = [], kept = [] } = Object.groupBy(droppedAt(site, wanted), ({ key }) =>
    plan.removals.some((one) => one.key === key) ? 'deleted' : 'kept',
  );
  return {
    deleted: deleted.map(({ key, live }) => ({ object: key, note: noteOnDeletion(live) })),
    kept: kept.map(({ key, live }) => ({ object: key, note: holdsData(live) ? 'with its data' : '' })),
  };
}

function chartOf(object: ApiObject): string {
  return annotationOf(object, helmReleaseAnnotation);
}

function isHook(object: ApiObject): boolean {
  return chartOf(object) !== '' && eventsOf(object).length > 0;
}

/** Jobs and most hooks are deleted and created again, so all their fields can change. */
function changesInPlace(apply: Apply): boolean {
  const { manifest, live, job } = apply;
  if (!isHook(manifest)) return job === undefined;
  const event = eventsOf(manifest).find((one) => one.endsWith('-upgrade'));
  if (event === undefined) return false;
  const step = { kind: 'run', event, hook: { ...apply, appliedVersion: null } } as const;
  return planHook(step, { live, setId, run: '', nowMilliseconds: 0 }).kind === 'apply';
}

/** Returns the clause that says why a site may accept a refused change; '' if none will. */
function findDoubt({ earlier, body }: Change, field: string, objects: readonly ApiObject[]): string {
  if (field === 'spec.storageClassName' && !isSet(earlier, 'spec', 'storageClassName'))
    return ', unless this class was their default';
  if (field.startsWith('status.storedVersions')) return ', unless an operator has migrated their objects';
  const hook = objects.find(
    (one) =>
      isHook(one) && isTask(one) && chartOf(one) === chartOf(body) && eventsOf(one).includes('pre-upgrade'),
  );
  return hook ? `, unless a hook such as ${hook.metadata.name} deletes the object first` : '';
}

function noteOnDeletion(object: ApiObject): string {
  if (isDefinition(object)) return 'as soon as the site has no objects of this kind';
  if (holdsData(object)) return 'WITH ITS DATA';
  return listAt(object, 'spec', 'volumeClaimTemplates').length > 0 ? 'its PVCs stay' : '';
}
