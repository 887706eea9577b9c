/** Runs the addon between a real API server and a real HAProxy. */
import type { Test } from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { openServiceIndex } from '../../../kubernetes/network/service-index.ts';
import { furtherResources } from '../../../kubernetes/node/local-copy/further-resources.ts';
import { LocalCopy } from '../../../kubernetes/node/local-copy/local-copy.ts';
import type { NodeNetwork } from '../../../kubernetes/node/network/node-network.ts';
import { until } from '../../../testing/until.ts';
import { runIngress } from '../run-ingress.ts';
import { openApi, refOf } from './open-api.ts';
import { openProxy } from './open-proxy.ts';

export function nodeOf(name: string, address: string): ApiObject {
  const status = {
    nodeInfo: { bootID: name },
    addresses: [{ type: 'InternalIP', address }],
    conditions: [{ type: 'Ready', status: 'True' }],
  };
  return { apiVersion: 'v1', kind: 'Node', metadata: { name }, status };
}

/**
 * @param before the objects that exist when the addon starts
 * @param portOf the endpoints of Services, by their keys. Default: the application `a`.
 */
export async function openAddon(
  t: Test,
  before: readonly ApiObject[] = [],
  portOf: Readonly<Record<string, number>> = {},
) {
  const { proxy, get, a, ports } = await openProxy(t);
  const api = await openApi(t);
  await api.create(nodeOf('new', '192.0.2.1'), nodeOf('old', '192.0.2.2'), ...before);
  const copy = new LocalCopy();
  const term = api.openTerm();
  const quorum = { isLost: false };
  // The API refuses endpoints on loopback.
  const slices = (key: string) => [
    {
      addressType: 'IPv4',
      ports: [{ name: 'web', port: portOf[key] ?? a.port }],
      endpoints: [{ addresses: [a.address] }],
    },
  ];
  const network = {
    ...furtherResources({ ...api, copy, quorum }),
    quorum,
    nodeName: 'new',
    informers: term.informers,
    pods: term.informers.of(resources.pods),
    services: { ...openServiceIndex(term.informers), slices },
    machines: { isOnline: () => true, listen: () => {} },
    ingressSources: ['127.0.1.0'],
  };
  const node = api.addNode('new');
  const context = node.context({ ranges: () => ({ pods: '127.0.0.0/16' }) as never });
  const addon = runIngress(context, network as unknown as NodeNetwork, proxy);
  addon.lead(term, api.server);
  const stop = () => {
    api.stop();
    return addon.stop('disabled');
  };
  t.teardown(stop);
  const untilStatus = (object: ApiObject, pattern: RegExp) =>
    until(
      `the ${object.kind} has the status ${pattern}`,
      async () => {
        const { status } = await api.client.get(refOf(object));
        return pattern.test(JSON.stringify(status)) && status;
      },
      20,
    );
  /** HAProxy answers clients before the addon's next look has seen it start. */
  const settledProblems = async () => {
    await until('the addon has seen HAProxy start', () => addon.waitsFor() === null);
    return addon.problems();
  };
  return { ...api, addon, settledProblems, node, get, stop, untilStatus, copy, ports, term };
}
