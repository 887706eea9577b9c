/** The rule for a whole Compose document: its top-level keys, resources and includes. Pure. */
import { nearestWord } from '../../../../../../runtime/config/did-you-mean.ts';
import {
  entriesOf,
  fromFields,
  mapNode,
  type Node,
  nodeAt,
  refuse,
  scalarNode,
  shorten,
  textAt,
  withEntries,
} from '../tree.ts';
import {
  apply,
  boolean,
  dictionary,
  fields,
  hostPath,
  listOf,
  mapOf,
  oneOrListOf,
  type Rule,
  shortOrLong,
  text,
  textOf,
} from './rules.ts';
import { service } from './service.ts';

export const resourceSections = ['networks', 'volumes', 'secrets', 'configs'] as const;
const topLevelKeys = ['services', ...resourceSections, 'name', 'include', 'models', 'version'];

/** Files of version 2 name an external resource as `external: { name: … }`. */
function resource(rules: Readonly<Record<string, Rule>>): Rule {
  const long = fields({ ...rules, name: text, external: boolean, labels: dictionary(() => '') });
  return (node, context) => {
    const external = nodeAt(node, 'external');
    if (external?.kind !== 'map') return long(node, context);
    const name = nodeAt(external, 'name') ?? nodeAt(node, 'name');
    if (textAt(name) !== (textAt(node, 'name') ?? textAt(name)))
      throw refuse(
        external.origin,
        '"name" and "external.name" differ: keep "name", and write "external: true"',
      );
    return long(withEntries(node, { name, external: scalarNode(true, external.origin) }), context);
  };
}

/** A map whose keys are names of services or resources. */
function named(rule: Rule): Rule {
  return (node, context) => {
    for (const [name, { origin }] of entriesOf(node))
      if (!/^[\w.-]+$/.test(name))
        throw refuse(origin, 'a name may contain only a-z, A-Z, 0-9, "_", "." and "-"');
    return mapOf(rule)(node, context);
  };
}

const localFile: Rule = (node, context) => {
  if (!/^([a-z]+:\/\/|git@)/.test(textOf(node, context))) return hostPath(node, context);
  throw refuse(node.origin, 'remote files are not read: download the file, and name its path');
};

const include = shortOrLong(
  (path, { origin }) => fromFields({ path }, origin),
  fields({ path: oneOrListOf(localFile), project_directory: hostPath, env_file: oneOrListOf(hostPath) }, [
    'path',
  ]),
);
const driven = resource({ driver: text, driver_opts: dictionary(() => ''), internal: boolean });
const file = resource({ file: hostPath, environment: text, content: text });

/** A local volume with the option `bind` is a folder of the host, and its path may be relative. */
const volume: Rule = (written, context) => {
  const node = driven(written, context);
  const options = nodeAt(node, 'driver_opts');
  const isFolder = textAt(node, 'driver') === 'local' && textAt(options, 'o') === 'bind';
  if (!isFolder || !textAt(options, 'device')) return node;
  const device = apply(hostPath, nodeAt(options, 'device')!, context);
  return withEntries(node, { driver_opts: withEntries(options!, { device }) });
};

/** A secret's or config's variable is looked up here, because an included file has its own variables. */
const fileWithContent: Rule = (written, context) => {
  const node = file(written, context);
  const sources = ['file', 'environment', 'content'].filter((key) => textAt(node, key) !== undefined);
  if (sources.length > 1)
    throw refuse(node.origin, `"${sources.join('" and "')}" exclude each other: keep one`);
  const variable = textAt(node, 'environment');
  const content = variable === undefined ? undefined : context.lookUp(variable);
  if (content === undefined) return node;
  return withEntries(node, {
    content: scalarNode(content, { ...nodeAt(node, 'environment')!.origin, template: '' }),
  });
};

const projectFields = fields({
  services: named(service),
  networks: named(driven),
  volumes: named(volume),
  secrets: named(fileWithContent),
  configs: named(fileWithContent),
  include: listOf(include),
});

export const project: Rule = (node, context) => {
  for (const [key, value] of entriesOf(node))
    if (!topLevelKeys.includes(key) && !key.startsWith('x-'))
      throw refuse(value.origin, describeUnknown(key, value));
  const entries = [...entriesOf(node)].filter(([key]) => key !== 'version' && key !== 'name');
  return projectFields(mapNode(entries, node.origin), context);
};

function describeUnknown(key: string, value: Node): string {
  if ((nodeAt(value, 'image') ?? nodeAt(value, 'build')) !== undefined)
    return 'a service cannot be at the top level: indent it below "services:"';
  const nearest = nearestWord(shorten(key), topLevelKeys);
  const advice = nearest
    ? `did you mean "${nearest}"?`
    : 'check its indentation, or begin your own key with "x-"';
  return `there is no such key at the top level; ${advice}`;
}
