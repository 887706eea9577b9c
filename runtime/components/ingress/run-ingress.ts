/** The work of the ingress on one node: from the objects to HAProxy, and from there to the reports. */

import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemIf } from '../../base/problems/problem.ts';
import { repeat, Trigger } from '../../base/repeat.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import { lostMachines } from '../../kubernetes/network/lost-machines.ts';
import { isOfGateway } from '../../kubernetes/network/services/service-elements.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { ingressService } from '../ingress-api/classes.ts';
import { isDraining } from '../nodes/rollout-marks.ts';
import { chooseEndpoints } from './endpoints.ts';
import { followRoutes } from './follow-routes.ts';
import type { Haproxy } from './haproxy/proxy.ts';
import { explainFull, logAdvice, obstacleOf, podWithPort } from './node-state.ts';
import { routeProblems } from './route-problems.ts';
import { schemes } from './routes/route.ts';
import { type ClusterView, machineAddresses } from './status/addresses.ts';
import { describeIngress } from './status/describe.ts';
import { followPolicies } from './status/foreign-policies.ts';
import { markNode, runStatus } from './status/run-status.ts';

export type RunningIngress = Required<
  Pick<RunningComponent, 'lead' | 'waitsFor' | 'problems' | 'details' | 'stop'>
>;

/** How often HAProxy is asked for its state while nothing changes, and while it starts or reloads. */
const [restMilliseconds, busyMilliseconds] = [5_000, 250];
/** An HAProxy that has not started after this time is asked less often. */
const patienceMilliseconds = 30_000;

export function runIngress(context: ComponentContext, network: NodeNetwork, proxy: Haproxy): RunningIngress {
  const { config, configChanges, clock, signal, guard, log } = context;
  const nodes = network.informers.of(resources.nodes);
  const lost = () => lostMachines(nodes.lister.all(), network.nodeName, network.machines);
  let obstacle: string | null = 'The ingress has not read its routes yet, which may need a quorum.';
  let isServing: boolean | null = null;
  let workedAt = clock.now();
  const [proxyInputs, statusInputs, applied] = [new Trigger(), new Trigger(), new Trigger()];
  let ofPolicies = (): readonly Problem[] => [];
  const isOverdue = () => clock.now() - workedAt > patienceMilliseconds;
  const endpointView = () => ({
    ...lost(),
    services: network.services,
    sources: network.ingressSources,
    podRanges: context.ranges().pods?.split(',') ?? [],
  });
  const ofRoutes = (): readonly Problem[] => {
    const [plan, view] = [routes.current()?.plan, endpointView()];
    return plan ? routeProblems(plan, (upstream) => chooseEndpoints(upstream, view).serving.length > 0) : [];
  };

  const step = async (): Promise<number> => {
    const planned = routes.current();
    if (planned === null) return restMilliseconds;
    const pods = network.pods.lister.all();
    const view = endpointView();
    const wasFull = explainFull(proxy.load) !== null;
    const outcome = await proxy.apply({
      table: planned.plan,
      endpointsOf: (upstream) => chooseEndpoints(upstream, view),
      settings: {
        ...addonSettings(config(), 'ingress'),
        insiders: [
          ...view.podRanges,
          ...machineAddresses(nodes.lister.all(), network.services.service(serviceKey)),
        ],
        isDraining: isDraining(nodes.lister.byKey(network.nodeName)),
      },
      reserved: schemes.filter((scheme) => podWithPort(pods, scheme)),
    });
    if (outcome.kind === 'refused') {
      routes.refuse(outcome.objects);
      return 0;
    }
    const full = explainFull(proxy.load);
    if (full !== null && !wasFull) log.warn(full);
    obstacle = obstacleOf(outcome, pods);
    isServing = obstacle === null;
    if (isServing) workedAt = clock.now();
    applied.fire();
    return outcome.kind === 'reloading' || (outcome.kind === 'starting' && !isOverdue())
      ? busyMilliseconds
      : restMilliseconds;
  };
  const serving = repeat({ clock, signal, watches: [proxyInputs, configChanges] }, () =>
    step().catch((error: unknown) => {
      const sentence = `The ingress cannot apply its routes: ${messageOf(error)}. ${logAdvice}`;
      if (sentence !== obstacle) log.warn(sentence);
      obstacle = sentence;
      return restMilliseconds;
    }),
  );
  void markNode(context, applied, () => ({ node: nodes.lister.byKey(network.nodeName), isServing }));
  const onChange = guard((): void => {
    proxyInputs.fire();
    statusInputs.fire();
  });
  const routes = followRoutes(network, context, onChange);
  const serviceKey = keyOf({ metadata: ingressService });
  network.machines.listen(onChange);
  network.services.listen(guard((key) => key === serviceKey && statusInputs.fire()));
  network.pods.listen(
    guard(({ old, next }) => {
      const changed = [old, next].filter((pod) => pod !== null);
      if (schemes.some((scheme) => podWithPort(changed, scheme))) proxyInputs.fire();
    }),
  );
  nodes.listen(guard(statusInputs.fire));

  const observe = (): ClusterView | null => {
    const planned = routes.current();
    const { isLost } = lost();
    const addons: Readonly<Record<string, { readonly enabled: boolean } | undefined>> = config().addons;
    return (
      planned && {
        ...planned,
        nodes: nodes.lister.all().filter((node) => !isLost(keyOf(node), '')),
        service: network.services.service(serviceKey),
        gatewayServices: [...network.services.keys()]
          .flatMap((key) => network.services.service(key) ?? [])
          .filter(isOfGateway),
        hasLoadBalancer: addons['load-balancer']?.enabled === true,
        hasIpv6Pool: addonSettings(config(), 'load-balancer').ipv6Addresses.length > 0,
        requestedAddress: addonSettings(config(), 'ingress').address,
      }
    );
  };
  return {
    lead: (term) => {
      void runStatus(term, [statusInputs, configChanges], observe);
      ofPolicies = followPolicies(term, routes.current);
    },
    waitsFor: () => obstacle,
    problems: () => [
      ...problemIf('IngressDown', 'Addon ingress', obstacle),
      ...problemIf('IngressFull', 'Addon ingress', explainFull(proxy.load)),
      ...ofRoutes(),
      ...ofPolicies(),
    ],
    details: () => describeIngress(observe()),
    stop: async (reason) => {
      await serving;
      if (reason === 'disabled') routes.forget();
    },
  };
}
