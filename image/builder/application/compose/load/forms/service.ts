/** The rule for a service: the type and the long form of each key that `model.ts` names. Pure. */
import {
  type Fields,
  fromFields,
  itemsOf,
  listNode,
  mapNode,
  type Node,
  nodeAt,
  refuse,
  scalarNode,
  textAt,
  withEntries,
} from '../tree.ts';
import { device, fileUse, mount } from './mounts.ts';
import { port } from './ports.ts';
import { duration, number, size, wholeNumber } from './quantities.ts';
import {
  atomic,
  boolean,
  dictionary,
  fields,
  hostPath,
  isNull,
  listOf,
  mapOf,
  oneOf,
  oneOrListOf,
  type Rule,
  shortOrLong,
  text,
  textOf,
} from './rules.ts';
import { splitWords } from './split-words.ts';

const texts = listOf(text);
const labels = dictionary(() => '');
const variables = dictionary((name, { lookUp }) => lookUp(name) ?? null);

const command = atomic((node, context) => {
  if (node.kind === 'list') return texts(node, context);
  const split = splitWords(textOf(node, context));
  if (split.kind === 'malformed')
    throw refuse(
      node.origin,
      'a quote is not closed, or a parenthesis needs quotes: correct it, or write a list',
    );
  if (split.endsAtOperator)
    context.warn(
      node.origin,
      `the command in line ${node.origin.line} ends at the first ; & | < or >, as in Compose: write sh -c "…" to run all of it`,
    );
  if (textOf(node, context).includes('\u00a0'))
    context.warn(node.origin, 'a no-break space does not separate words: replace it by a normal space');
  context.count('values', split.words.length, node.origin);
  return listNode(
    split.words.map((word) => scalarNode(word, node.origin)),
    node.origin,
  );
});

const healthTest = atomic((node, context) => {
  if (node.kind !== 'list')
    return listNode([scalarNode('CMD-SHELL', node.origin), text(node, context)], node.origin);
  const test = texts(node, context);
  if (['CMD', 'CMD-SHELL', 'NONE', undefined].includes(textAt(test, 0))) return test;
  throw refuse(node.origin, 'the list must begin with CMD, CMD-SHELL or NONE');
});

/** A map by names, or a list of names. Each listed name gets the value `listed`. */
function byName(rule: Rule, listed: Fields | null): Rule {
  return (node, context) => {
    if (node.kind === 'map') return mapOf(rule)(node, context);
    const entries = itemsOf(texts(node, context)).map((item) => {
      const value = listed === null ? scalarNode(null, item.origin) : fromFields(listed, item.origin);
      return [textOf(item, context), value] as const;
    });
    return mapNode(entries, node.origin);
  };
}

const extraHosts: Rule = (node, context) => {
  const pairs =
    node.kind === 'map'
      ? [...node.entries].flatMap(([host, value]) =>
          itemsOf(value.tag === 'reset' ? undefined : oneOrListOf(text)(value, context)).map((item) =>
            scalarNode(`${host}=${textOf(item, context)}`, item.origin),
          ),
        )
      : itemsOf(texts(node, context));
  const items = pairs.flatMap((item) => {
    const pair = textOf(item, context);
    const [host = ''] = pair.split(pair.includes('=') ? '=' : ':', 1);
    if (host === '' || host === pair || host.includes(':'))
      throw refuse(item.origin, 'write HOST=ADDRESS, such as printer=192.168.1.9');
    const addresses = pair.slice(host.length + 1).split(',');
    context.count('characters', addresses.length * host.length, item.origin);
    return addresses.map((address) =>
      scalarNode(`${host}=${address.replace(/^\[(.+)\]$/, '$1')}`, item.origin),
    );
  });
  return listNode(items, node.origin);
};

const buildContext: Rule = (node, context) =>
  /^([a-z][a-z\d+.-]*:\/\/|git@|service:|github\.com\/)/i.test(textOf(node, context))
    ? node
    : hostPath(node, context);

/** The short form is the value of the field `name`. */
function abbreviated(name: string, long: Rule): Rule {
  return shortOrLong((value, { origin }) => fromFields({ [name]: value }, origin), long);
}

const amounts = fields({ cpus: number, memory: size });
const network = fields({ aliases: texts });
const condition = oneOf('service_started', 'service_healthy', 'service_completed_successfully');

function each(names: string, rule: Rule): Record<string, Rule> {
  return Object.fromEntries(names.split(' ').map((name) => [name, rule]));
}

const serviceFields = fields({
  ...each('image container_name hostname domainname working_dir user restart network_mode', text),
  ...each('stop_signal pid ipc uts cgroup platform', text),
  ...each('privileged read_only init tty stdin_open', boolean),
  ...each('group_add expose links volumes_from cap_add cap_drop security_opt dns_opt profiles', texts),
  ...each('dns dns_search tmpfs', oneOrListOf(text)),
  ...each('labels annotations sysctls', labels),
  ...each('mem_limit mem_reservation shm_size', size),
  ...each('secrets configs', listOf(fileUse)),
  command,
  entrypoint: command,
  environment: variables,
  env_file: oneOrListOf(
    abbreviated('path', fields({ path: hostPath, required: boolean, format: oneOf('raw') }, ['path'])),
  ),
  label_file: oneOrListOf(hostPath),
  develop: fields({ watch: listOf(fields({ path: hostPath, initial_sync: boolean })) }),
  extends: abbreviated('service', fields({ service: text, file: hostPath }, ['service'])),
  build: abbreviated(
    'context',
    fields({
      context: buildContext,
      dockerfile: text,
      dockerfile_inline: text,
      args: variables,
      target: text,
      secrets: listOf(abbreviated('source', fields({ source: text, target: text }, ['source']))),
      additional_contexts: (node, context) => mapOf(buildContext)(labels(node, context), context),
    }),
  ),
  ports: listOf(port),
  networks: byName((node, context) => (isNull(node) ? node : network(node, context)), null),
  extra_hosts: extraHosts,
  volumes: listOf(mount),
  devices: listOf(device),
  depends_on: byName(fields({ condition, required: boolean, restart: boolean }), {
    condition: 'service_started',
    required: true,
  }),
  healthcheck: fields({
    test: healthTest,
    disable: boolean,
    retries: wholeNumber,
    ...each('interval timeout start_period start_interval', duration),
  }),
  deploy: fields({
    replicas: wholeNumber,
    mode: text,
    restart_policy: fields({ condition: text }),
    resources: fields({ limits: amounts, reservations: amounts }),
  }),
  scale: wholeNumber,
  cpus: number,
  stop_grace_period: duration,
  ulimits: mapOf(atomic((node) => node)),
});

export const service: Rule = (node, context) => {
  // A command without a value restores the image's command, also over an earlier file.
  const resets: Record<string, Node> = {};
  for (const key of ['command', 'entrypoint']) {
    const value = nodeAt(node, key);
    if (value !== undefined && isNull(value)) resets[key] = { ...value, tag: 'reset' };
  }
  return withEntries(serviceFields(node, context), resets);
};
