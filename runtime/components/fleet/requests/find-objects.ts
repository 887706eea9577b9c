/** Finds the objects that a request names as kubectl does, such as `deploy/till`. */
import { nearestWord } from '../../../config/did-you-mean.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { formatSelector } from '../../../kubernetes/apiserver/kinds/meta/selection.ts';
import { type DiscoveredResource, discoverResources } from '../../../kubernetes/client/discover.ts';
import type { ComponentContext } from '../../component.ts';
import type { Parameters } from '../format/requests.ts';

export interface Api extends Pick<ComponentContext, 'client' | 'signal' | 'server'> {
  /** By the bucket's clock. */
  readonly time: number;
}

export interface Shown {
  readonly output: string;
  /** A remark for the operator, or ''. */
  readonly text: string;
}

/** `name` is '' for a list. */
export type Target = DiscoveredResource & { readonly namespace: string; readonly name: string };

/** Discovery lists subresources apart, so the result is never one. */
export async function findTarget({ client }: Api, parameters: Parameters): Promise<Target> {
  const { kind = '', name = '', namespace = 'default', allNamespaces } = parameters;
  const all = (await discoverResources(client)).resources.filter(({ isPreferred }) => isPreferred);
  const found = all.find((one) => namesOf(one).includes(kind.toLowerCase()));
  if (found) return { ...found, name, namespace: found.namespaced && !allNamespaces ? namespace : '' };
  const nearest = nearestWord(
    kind,
    all.map(({ resource }) => resource),
  );
  throw new Error(
    `The site has no kind "${kind}": ${nearest ? `did you mean ${nearest}?` : 'name one, such as pods.'}`,
  );
}

function namesOf({ resource, kind, group, shortNames = [] }: DiscoveredResource): readonly string[] {
  return [resource, kind.toLowerCase(), ...shortNames].flatMap((name) => [name, `${name}.${group}`]);
}

/** Returns '' if the object selects no pods. */
export function podSelectorOf(object: ApiObject): string {
  const selector = objectAt(object, 'spec', 'selector');
  if (['Service', 'ReplicationController'].includes(object.kind))
    return formatSelector({ matchLabels: selector as Record<string, string> });
  return 'template' in objectAt(object, 'spec') ? formatSelector(selector) : '';
}
