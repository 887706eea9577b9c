/** Chooses which objects of a list this site gets, and which of the earlier ones it may lose. Pure. */
import { objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { InventoryContent } from '../apply/inventory.ts';
import { annotationOf, helmReleaseAnnotation } from '../objects/annotations.ts';
import { isSecret } from '../objects/edit-object.ts';
import { type Action, formOf, hasForms } from '../objects/forms.ts';
import type { Observation } from './observe.ts';
import { planHelmReleases } from './plan-helm-releases.ts';
import { holdsData } from './plan-manifests.ts';

/** A ConfigMap with this label lists, in `data.objects`, the keys of objects that now belong to the site. */
export const disownedLabel = 'trivet/released-objects';

export function disownedKeys(objects: readonly unknown[]): ReadonlySet<string> {
  const maps = objects.filter((one) => disownedLabel in objectAt(one, 'metadata', 'labels'));
  return new Set(maps.flatMap((map) => stringAt(map, 'data', 'objects').split('\n')));
}

export function chooseObjects(
  observed: Observation,
  origin: string,
  recorded: InventoryContent['helmReleases'],
): Observation {
  const manifests = observed.wanted.map(({ manifest }) => manifest);
  const disowned = disownedKeys(manifests);
  const own = { ...observed, dropped: observed.dropped.filter(({ key }) => !disowned.has(key)) };
  if (!manifests.some(hasForms)) return own;
  // A chart's run is a hash of its chosen forms, so a begun run is found only under its recorded action.
  const { wanted } = inForms(own, (chart) => recorded.get(chart)?.action);
  const actions = new Map(
    planHelmReleases(wanted, origin, recorded).map(({ name, progress }) => [name, progress.action]),
  );
  return inForms(own, (chart) => actions.get(chart));
}

function inForms(observed: Observation, actionOf: (chart: string) => Action | undefined): Observation {
  const dropped = [...observed.dropped];
  const wanted = observed.wanted.flatMap((one) => {
    const manifest = formOf(
      one.manifest,
      actionOf(annotationOf(one.manifest, helmReleaseAnnotation)) ?? 'install',
    );
    // Charts leave a Secret out of upgrades so that it stays unchanged, and their pods still need it.
    const isInUse = holdsData(one.manifest) || isSecret(one.manifest);
    if (manifest === null && one.live !== null) dropped.push({ ...one, isInUse });
    return manifest === null ? [] : { ...one, manifest };
  });
  return { wanted, dropped };
}
