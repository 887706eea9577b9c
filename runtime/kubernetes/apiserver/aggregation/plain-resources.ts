/**
 * Converts the discovery document of one group-version (`APIResourceList`) to the format of aggregated
 * discovery. (k8s.io/apiserver/pkg/endpoints: ConvertGroupVersionIntoToDiscovery) Pure.
 */
import { booleanAt, listAt, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import type { APIResourceDiscovery } from '../../api/schemas/generated/types/api-apidiscovery-v2.ts';

type Described = Omit<APIResourceDiscovery, 'subresources'> & { subresources?: object[] };

/** @returns items as `APIResourceDiscovery` */
export function readPlainResources(document: unknown, group: string, version: string): readonly object[] {
  const all = new Map<string, Described>();
  const items = listAt(document, 'resources');
  for (const item of items) {
    const name = stringAt(item, 'name');
    if (!name.includes('/')) all.set(name, describe(item, group, version));
  }
  for (const item of items) {
    const [resource = '', subresource] = stringAt(item, 'name').split('/');
    if (subresource === undefined) continue;
    // A subresource is listed even if the document does not list its parent resource.
    const above = all.get(resource) ?? { ...describe(item, group, version), resource, verbs: [] };
    all.set(resource, above);
    const { responseKind, verbs } = describe(item, group, version);
    above.subresources = [...(above.subresources ?? []), { subresource, responseKind, verbs }];
  }
  return [...all.values()];
}

function describe(item: unknown, group: string, version: string): Described {
  const shortNames = stringsAt(item, 'shortNames');
  const categories = stringsAt(item, 'categories');
  return {
    resource: stringAt(item, 'name'),
    responseKind: {
      group: stringAt(item, 'group') || group,
      version: stringAt(item, 'version') || version,
      kind: stringAt(item, 'kind'),
    },
    scope: booleanAt(item, 'namespaced') ? 'Namespaced' : 'Cluster',
    singularResource: stringAt(item, 'singularName'),
    verbs: stringsAt(item, 'verbs'),
    ...(shortNames.length === 0 ? {} : { shortNames }),
    ...(categories.length === 0 ? {} : { categories }),
  };
}
