/**
 * An admission plugin that keeps host names for the namespaces to which an administrator has assigned them.
 * The ingress merges the routes of a host, so any other author could take or open one of its paths.
 */
import { isSet, listAt, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import { type Asked, isOf, type Plugin, refuse } from './plugin.ts';
import type { Reads } from './reads.ts';

/** An annotation of namespaces, which their own users cannot change. */
const annotation = 'trivet/assigned-hosts';

/** @param exemptUser applies the site's own manifests, which may use every host. */
export function admitHosts(reads: Reads, exemptUser: string): Plugin {
  return {
    validate: async (asked) => {
      if (asked.user.name === exemptUser) return;
      const before = hostsOf(asked, asked.old);
      const added = hostsOf(asked, asked.object).filter((host) => !before.includes(host));
      if (added.length === 0) return;
      const assigned = (await reads.list('namespaces', '')).flatMap((one) =>
        assignedHosts(one).map((pattern) => ({ pattern, namespace: one.metadata.name })),
      );
      const own = assigned.filter(({ namespace }) => namespace === asked.namespace);
      for (const host of added) {
        if (own.some(({ pattern }) => covers(pattern, host))) continue;
        const rival = assigned.find(
          (one) => !own.includes(one) && (covers(one.pattern, host) || covers(host, one.pattern)),
        );
        if (rival)
          throw refuse(
            asked,
            `the host ${rival.pattern} is assigned to the namespace ${rival.namespace}; choose another host than ${host}, or have it added to this namespace’s annotation ${annotation}`,
          );
      }
    },
  };
}

/**
 * Returns why a limited role may not make this request, or null. The CA of the site signs the hosts of TLS,
 * and the site's devices trust that CA for every name.
 */
export async function objectToHosts(reads: Reads, asked: Asked): Promise<string | null> {
  const { object, old, resource } = asked;
  if (resource.group === '' && resource.resource === 'namespaces')
    return assignedHosts(object).every((pattern) => assignedHosts(old).includes(pattern))
      ? null
      : 'may not assign hosts to a namespace: ask an administrator';
  const before = tlsHostsOf(asked, old);
  const added = tlsHostsOf(asked, object).filter((host) => !before.includes(host));
  if (added.length === 0) return null;
  const assigned = assignedHosts(await reads.get('namespaces', '', asked.namespace));
  const foreign = added.filter((host) => !assigned.some((pattern) => covers(pattern, host)));
  if (foreign.length === 0) return null;
  const all = [...new Set([...assigned, ...foreign])].join(',');
  return `may use TLS only for the hosts of its namespace. An administrator can assign ${foreign[0]}: kubectl annotate --overwrite namespace ${asked.namespace} ${annotation}='${all}'`;
}

function assignedHosts(namespace: unknown): readonly string[] {
  const listed = stringAt(namespace, 'metadata', 'annotations', annotation);
  return listed.toLowerCase().match(/[^\s,]+/g) ?? [];
}

/**
 * An entry of `tls` without hosts stands for the hosts of all rules. TLS without any host counts as `*`,
 * because it can get a certificate for the machines' own addresses.
 */
function tlsHostsOf(asked: Asked, object: unknown): readonly string[] {
  const inList = (field: string) => listAt(object, 'spec', field);
  if (isOf(asked, 'gateways.gateway.networking.k8s.io'))
    return inList('listeners').flatMap((one) => (isSet(one, 'tls') ? stringAt(one, 'hostname') || '*' : []));
  if (!isOf(asked, 'ingresses.networking.k8s.io')) return [];
  const ofRules = inList('rules').flatMap((rule) => stringAt(rule, 'host') || []);
  return inList('tls').flatMap(
    (entry) => [stringsAt(entry, 'hosts'), ofRules].find(({ length }) => length > 0) ?? '*',
  );
}

function hostsOf(asked: Asked, object: unknown): readonly string[] {
  const inList = (field: string) => listAt(object, 'spec', field);
  if (isOf(asked, 'ingresses.networking.k8s.io'))
    return [
      ...inList('rules').flatMap((rule) => stringAt(rule, 'host') || []),
      ...inList('tls').flatMap((entry) => stringsAt(entry, 'hosts')),
    ];
  if (isOf(asked, 'gateways.gateway.networking.k8s.io'))
    return inList('listeners').flatMap((listener) => stringAt(listener, 'hostname') || []);
  return isOf(asked, 'httproutes.gateway.networking.k8s.io') ? stringsAt(object, 'spec', 'hostnames') : [];
}

/** A wildcard stands for any number of labels, as in Gateway API. */
function covers(pattern: string, host: string): boolean {
  return pattern === host || (pattern.startsWith('*.') && host.endsWith(pattern.slice(1)));
}
