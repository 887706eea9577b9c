/**
 * Makes one list of a chart's installation and upgrade (runtime/components/manifests/objects/forms.ts). Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  generateAnnotation,
  hasGeneratedValues,
} from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import {
  annotationOf,
  eventsOf,
  hookAnnotation,
} from '../../../../runtime/components/manifests/objects/annotations.ts';
import { isSecret, withAnnotation } from '../../../../runtime/components/manifests/objects/edit-object.ts';
import {
  type Action,
  mergePatch,
  onlyAnnotation,
  upgradeAnnotation,
} from '../../../../runtime/components/manifests/objects/forms.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { annotate, idOf } from './chart-objects.ts';
import type { Rendering } from './generated/varying-fields.ts';
import type { Upgrade } from './render-upgrade.ts';

export function mergeForms(
  install: Rendering,
  upgrade: Pick<Upgrade, 'objects' | 'kept'>,
  { namespace }: RecipeChart,
): Rendering {
  const group = (all: Rendering) => Map.groupBy(all, ({ object }) => idOf(object, namespace));
  const [before, after] = [group(install), group(upgrade.objects)];
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((id) => {
    const [first, later] = [before.get(id) ?? [], after.get(id) ?? []];
    // A site that has never had such an object needs it at an upgrade too.
    const isMadeOnce = upgrade.kept.get(id)?.includes('*');
    const isGenerated = first.some(({ object }) => isSecret(object) && hasGeneratedValues(object));
    if (isMadeOnce || (isGenerated && rulesIn(first) !== rulesIn(later))) return joinPair(first);
    return joinPair([
      ...first.flatMap((one) => (isIn(later, one) ? [one] : onlyAt('install', one))),
      ...later.filter((one) => !isIn(first, one)).flatMap((one) => onlyAt('upgrade', one)),
    ]);
  });
}

function rulesIn(list: Rendering): string {
  return list.map(({ object }) => annotationOf(object, generateAnnotation)).join();
}

function isIn(list: Rendering, one: ParsedManifest): boolean {
  return list.some(({ object }) => object === one.object || isDeepStrictEqual(object, one.object));
}

function onlyAt(action: Action, one: ParsedManifest): Rendering {
  if (eventsOf(one.object).length === 0) return [annotate(one, onlyAnnotation, action)];
  const events = eventsOf(one.object).filter((event) => event.endsWith(action));
  return events.length === 0 ? [] : [annotate(one, hookAnnotation, events.join(','))];
}

/** A list has each name once. So the form for upgrades becomes a patch of the other one. */
function joinPair(same: Rendering): Rendering {
  const isAt =
    (action: Action) =>
    ({ object }: ParsedManifest) =>
      eventsOf(object).length > 0
        ? eventsOf(object).some((event) => event.endsWith(action))
        : ['', action].includes(annotationOf(object, onlyAnnotation));
  const pair = [...same.filter(isAt('install')), null, ...same.filter(isAt('upgrade'))];
  const [first, , later] = pair;
  if (same.length !== 2 || pair.length !== 3 || !first || !later) return same;
  const [from, to] = [first, later].map(({ object }) => withAnnotation(object, onlyAnnotation, undefined));
  return [annotate({ ...first, object: from! }, upgradeAnnotation, JSON.stringify(mergePatch(from, to)))];
}
