/** Selects the networks, volumes, secrets and configs that the active services use, and names them. Pure. */
import { resourceSections } from '../forms/project.ts';
import {
  entriesOf,
  itemsOf,
  mapNode,
  type Node,
  nodeAt,
  type Origin,
  refuse,
  showName,
  textAt,
  valueAt,
  withDefaults,
} from '../tree.ts';

type Section = (typeof resourceSections)[number];
type Use = readonly [name: string, origin: Origin];

/** Returns each section. @throws BuildError if a service uses a resource that is not defined. */
export function selectResources(project: Node, projectName: string): Record<string, Node> {
  const services = [...entriesOf(nodeAt(project, 'services')).values()];
  const select = (section: Section): Node => {
    const selected = new Map<string, Node>();
    for (const [name, origin] of services.flatMap((service) => usesOf(service, section))) {
      if (selected.has(name)) continue;
      const isImplied = section === 'networks' && name === 'default';
      const resource = nodeAt(project, section, name) ?? (isImplied ? mapNode([], origin) : undefined);
      if (resource === undefined) throw refuse(origin, describeUndefined(section, showName(name, origin)));
      const isExternal = valueAt(resource, 'external') === true;
      if (!isExternal && (section === 'secrets' || section === 'configs')) checkContent(resource);
      selected.set(name, withDefaults(resource, { name: isExternal ? name : `${projectName}_${name}` }));
    }
    return mapNode(selected, (nodeAt(project, section) ?? project).origin);
  };
  return Object.fromEntries(resourceSections.map((section) => [section, select(section)]));
}

function usesOf(service: Node, section: Section): Use[] {
  const own = nodeAt(service, section);
  if (section === 'networks') return [...entriesOf(own)].map(([name, { origin }]) => [name, origin]);
  const items = [
    ...itemsOf(own),
    ...itemsOf(section === 'secrets' ? nodeAt(service, 'build', section) : undefined),
  ];
  return items.flatMap((item): Use[] => {
    const source = item.kind === 'scalar' ? item : nodeAt(item, 'source');
    const isUse = source !== undefined && (section !== 'volumes' || textAt(item, 'type') === 'volume');
    return isUse ? [[String(valueAt(source)), source.origin]] : [];
  });
}

function describeUndefined(section: Section, shown: string): string {
  const folder = section === 'volumes' ? ', or begin the path of a folder with "./"' : '';
  return `the ${section.slice(0, -1)} ${shown} is not defined: add it below "${section}:" at the top level${folder}`;
}

function checkContent(resource: Node): void {
  const variable = nodeAt(resource, 'environment');
  const [file, content] = [nodeAt(resource, 'file'), nodeAt(resource, 'content')];
  if (file !== undefined && (variable ?? content) !== undefined)
    throw refuse(
      file.origin,
      'another file gives this an "environment" or "content": remove one with !reset',
    );
  if ((file ?? content) !== undefined) return;
  if (variable === undefined)
    throw refuse(resource.origin, 'this has no content: add "file" or "environment"');
  const shown = showName(textAt(variable)!, variable.origin);
  throw refuse(
    variable.origin,
    `the variable ${shown} is not set: set it in .env or in the variables of the recipe`,
  );
}
