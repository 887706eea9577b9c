/**
 * An admission plugin that keeps host names for the namespaces to which an administrator has assigned them.
 * The ingress merges the routes of a host, so any other author could take or open one of its paths.
 */
import { listAt, stringAt, stringsAt } from '../api/objects/read-path.ts';
import { type Asked, isOf, type Plugin, refuse } from '../apiserver/admission/plugin.ts';
import type { Reads } from '../apiserver/admission/reads.ts';
import { masterUser } from '../client/open-context.ts';

/** An annotation of namespaces, which their own users cannot change. */
const annotation = 'trivet/assigned-hosts';

export function admitHosts(reads: Reads): Plugin {
  return {
    validate: async (asked) => {
      if (asked.user.name === masterUser.name) return;
      const before = hostsOf(asked, asked.old);
      const added = hostsOf(asked, asked.object).filter((host) => !before.includes(host));
      if (added.length === 0) return;
      const assigned = (await reads.list('namespaces', '')).flatMap(({ metadata }) =>
        (
          stringAt(metadata, 'annotations', annotation)
            .toLowerCase()
            .match(/[^\s,]+/g) ?? []
        ).map((pattern) => ({
          pattern,
          namespace: metadata.name,
        })),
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
