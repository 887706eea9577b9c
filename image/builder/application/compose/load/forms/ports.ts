/** The rule for an item of `ports`: `[[ADDRESS:]HOST:]CONTAINER[/PROTOCOL]`, or the long form. Pure. */
import { isIP } from 'node:net';
import type { Context } from '../context.ts';
import { maxRangePorts } from '../limits.ts';
import { fromFields, listNode, type Node, type Origin, refuse, scalarNode, withDefaults } from '../tree.ts';
import { fields, type Rule, text, textOf } from './rules.ts';

const protocol: Rule = (node, context) =>
  scalarNode(parseProtocol(textOf(node, context), node.origin), node.origin);

const target: Rule = (node, context) => {
  const { first, count } = parseRange(textOf(node, context), node.origin);
  if (count > 1 || first === 0) throw refuse(node.origin, 'must be one port from 1 to 65535');
  return scalarNode(first, node.origin);
};

const published: Rule = (node, context) => {
  const written = textOf(node, context);
  if (written !== '') parseRange(written, node.origin);
  return scalarNode(written, node.origin);
};

const address: Rule = (node, context) =>
  scalarNode(parseAddress(textOf(node, context), node.origin), node.origin);

const longPort = fields({ target, published, host_ip: address, protocol, name: text }, ['target']);

export const port: Rule = (node, context) => {
  if (node.kind !== 'map') return expandPorts(textOf(node, context), node.origin, context);
  if ([...node.entries.keys()].some((key) => /^\d+$/.test(key)))
    throw refuse(node.origin, 'write the ports without a space after the colon, such as "8080:80"');
  return withDefaults(longPort(node, context), { protocol: 'tcp' });
};

function expandPorts(written: string, origin: Origin, { count }: Context): Node {
  const parts = written.split(':');
  const [container = '', protocolName = '', ...rest] = parts.pop()!.split('/');
  const host = parts.pop() ?? '';
  const shared = {
    host_ip: parseAddress(parts.join(':'), origin) || undefined,
    protocol: parseProtocol([protocolName, ...rest].join('/'), origin),
  };
  const targets = parseRange(container, origin);
  const hosts = host === '' ? undefined : parseRange(host, origin);
  if (targets.first === 0) throw refuse(origin, "the container's port must be from 1 to 65535");
  if (targets.count > maxRangePorts)
    throw refuse(origin, `the range has more than ${maxRangePorts} ports: use "network_mode: host" instead`);
  if (hosts !== undefined && targets.count > 1 && hosts.count !== targets.count)
    throw refuse(origin, 'the two ranges must have the same length, such as "8000-8002:9000-9002"');
  count('values', targets.count, origin);
  const ports = Array.from({ length: targets.count }, (_, index) => {
    const published = hosts && (hosts.count === targets.count ? String(hosts.first + index) : host);
    return fromFields({ ...shared, target: targets.first + index, published }, origin);
  });
  return listNode(ports, origin);
}

function parseRange(written: string, origin: Origin) {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(written) ?? [];
  if (first === undefined || Number(last) > 65_535 || Number(last) < Number(first))
    throw refuse(
      origin,
      `ports are numbers up to 65535: write, for example, "8080:80", "127.0.0.1:53:53/udp" or "7000-7005"${origin.hasVariables ? '; check the variables' : ''}`,
    );
  return { first: Number(first), count: Number(last) - Number(first) + 1 };
}

function parseAddress(written: string, origin: Origin): string {
  const bare = written.replace(/^\[(.*)\]$/, '$1');
  if (bare === '' || isIP(bare) !== 0) return bare;
  throw refuse(origin, "the host's address must be an IP address, such as 127.0.0.1 or [::1]");
}

function parseProtocol(written: string, origin: Origin): string {
  if (/^(tcp|udp|sctp|)$/i.test(written)) return written.toLowerCase() || 'tcp';
  throw refuse(origin, 'the protocol must be tcp, udp or sctp');
}
