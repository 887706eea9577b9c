/** Completes a merged service: removes replaced items, and adds defaults and implied dependencies. Pure. */
import {
  entriesOf,
  fromFields,
  itemsOf,
  listNode,
  mapNode,
  mapValues,
  type Node,
  nodeAt,
  textAt,
  valueAt,
  withDefaults,
  withEntries,
} from '../tree.ts';

const scalarLists = [
  'cap_add',
  'cap_drop',
  'dns',
  'dns_opt',
  'dns_search',
  'expose',
  'extra_hosts',
  'group_add',
  'links',
  'profiles',
  'security_opt',
  'tmpfs',
  'volumes_from',
];

export function completeService(service: Node): Node {
  const changed = (key: string, change: (node: Node) => Node) => {
    const node = nodeAt(service, key);
    return [key, node && change(node)] as const;
  };
  const byTarget = (item: Node) => textAt(item, 'target') ?? `/${textAt(item, 'source')}`;
  return withEntries(service, {
    ...Object.fromEntries([
      ...scalarLists.map((key) => changed(key, (list) => unique(list, textAt))),
      ...['volumes', 'devices', 'configs'].map((key) => changed(key, (list) => unique(list, byTarget))),
      changed('secrets', (list) =>
        unique(listNode(itemsOf(list).map(completeSecret), list.origin), byTarget),
      ),
      changed('ports', (list) =>
        unique(listNode(itemsOf(list).map(completePort), list.origin), identifyPort),
      ),
      changed('env_file', (list) => unique(list, (item) => textAt(item, 'path'))),
      changed('build', completeBuild),
    ]),
    networks: completeNetworks(service),
    depends_on: completeDependencies(service),
  });
}

/** A later item takes the place of an earlier item with the same identity. */
function unique(list: Node, identify: (item: Node) => string | undefined): Node {
  return listNode([...new Map(itemsOf(list).map((item) => [identify(item), item])).values()], list.origin);
}

function completeSecret(use: Node): Node {
  return withDefaults(use, { target: `/run/secrets/${textAt(use, 'source')}` });
}

/** An empty variable leaves an empty text, which means the same as no key. */
function completePort(port: Node): Node {
  const empty = ['published', 'host_ip'].filter((key) => textAt(port, key) === '');
  return empty.length === 0
    ? port
    : withEntries(port, Object.fromEntries(empty.map((key) => [key, undefined])));
}

function identifyPort(port: Node): string {
  const rest = ['published', 'target', 'protocol'].map((key) => valueAt(port, key));
  return [textAt(port, 'host_ip') ?? '0.0.0.0', ...rest].join(' ');
}

/** An argument without a value is left out, so that the Dockerfile's default applies. */
function completeBuild(build: Node): Node {
  const args = nodeAt(build, 'args');
  const given = [...entriesOf(args)].filter(([, value]) => valueAt(value) !== null);
  const dockerfile = nodeAt(build, 'dockerfile_inline') === undefined ? 'Dockerfile' : undefined;
  return withDefaults(withEntries(build, { args: args && mapNode(given, args.origin) }), { dockerfile });
}

function completeNetworks(service: Node): Node | undefined {
  const networks = nodeAt(service, 'networks');
  if (networks === undefined || entriesOf(networks).size === 0) {
    const hasNone =
      textAt(service, 'network_mode') !== undefined || nodeAt(service, 'provider') !== undefined;
    return hasNone ? undefined : fromFields({ default: null }, service.origin);
  }
  return mapValues(networks, (network) => {
    const aliases = nodeAt(network, 'aliases');
    return aliases === undefined ? network : withEntries(network, { aliases: unique(aliases, textAt) });
  });
}

function completeDependencies(service: Node): Node | undefined {
  const written = nodeAt(service, 'depends_on');
  const entries = new Map(entriesOf(written));
  const imply = (name: string, { origin }: Node, restart: true | undefined): void => {
    if (!entries.has(name)) entries.set(name, fromFields({ restart }, origin));
  };
  const nameIn = (item: Node) => textAt(item)!.split(':', 1)[0]!;
  for (const link of itemsOf(nodeAt(service, 'links'))) imply(nameIn(link), link, true);
  for (const key of ['network_mode', 'ipc', 'pid', 'uts', 'cgroup']) {
    const mode = textAt(service, key);
    if (mode?.startsWith('service:')) imply(mode.slice('service:'.length), nodeAt(service, key)!, true);
  }
  for (const from of itemsOf(nodeAt(service, 'volumes_from')))
    if (!textAt(from)!.startsWith('container:')) imply(nameIn(from), from, undefined);
  if (entries.size === 0) return undefined;
  return mapValues(mapNode(entries, (written ?? service).origin), (dependency) =>
    withDefaults(dependency, { condition: 'service_started', required: true }),
  );
}
