/** Starts the addon `load-balancer`. One node assigns the addresses, and every node may hold some. */

import { derived } from '../../base/derived.ts';
import { type AskHelper, askHelper } from '../../base/helper.ts';
import { problemIf } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { poolEntries, poolOf } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { keepRules, keepTables } from '../../kubernetes/network/kept-tables.ts';
import { isShuttingDown } from '../../kubernetes/node/pods/is-shutting-down.ts';
import type { CleanUpContext, ComponentContext, RunningComponent } from '../component.ts';
import { Latest } from '../runner/latest.ts';
import { cloudWarnings, runFloating, unheldProblem } from './floating/run-floating.ts';
import { place, readSiteLinks } from './floating/site-links.ts';
import { type FollowedServices, followServices } from './follow-services.ts';
import { HandOver } from './hand-over.ts';
import { noVisitorRules, visitorRules } from './machine-ports.ts';
import { withStatus } from './own-services.ts';
import { runAssignment } from './run-assignment.ts';

export { rights } from './rights.ts';

const withoutContainers: FollowedServices = { wanted: () => new Map(), leaving: () => [], at: () => [] };

export function start(context: ComponentContext): RunningComponent {
  const { config, nodeName } = context;
  const entries = () => poolEntries(addonSettings(config(), 'load-balancer'));
  const cloud = cloudWarnings();
  let services: FollowedServices | null = null;
  const assignments = new Latest<ReturnType<typeof runAssignment>>();
  const ports = closePorts(context);
  const handOver = new HandOver({
    now: context.clock.now,
    finishMilliseconds: Math.max(1_000, config().datastore.electionMilliseconds / 2),
    writeRules: (input) => askHelper({ operation: 'nft', input }, config().containers.helper),
  });
  const { keeper, stop } = runFloating(context, 'services', () =>
    ports.isReady() && services ? handOver.apply(services.wanted(), services.leaving()) : null,
  );
  void context.use('containers').then(async ({ node }) => {
    services = node === null ? withoutContainers : await followServices(context, await node.network);
  });
  return {
    lead: (term) => assignments.set(runAssignment(term, context, (address) => keeper.check(address))),
    waitsFor: () => (services === null ? 'The network of this node’s pods has not started yet.' : null),
    problems: () => [
      ...listedProblems('AddressUnusable', 'Addon load-balancer', [
        ...new Set([...rangeWarnings(entries()), ...keeper.warnings()]),
        ...(entries().length > 0 ? cloud : []),
      ]),
      ...(assignments.value?.problems() ?? []),
      ...keeper.unheld().map((address) => {
        const keys = services?.at(address) ?? [];
        return unheldProblem(address, keys.join(', '), keys[0]?.split('/')[0]);
      }),
      ...problemIf('AddonMisconfigured', 'Addon load-balancer', ports.warnings()[0]),
    ],
    details: () =>
      entries().length === 0
        ? ['Services get the nodes’ own addresses; for virtual IPs: --set addresses=FIRST-LAST']
        : keeper.held().map((one) => `${one} is at ${nodeName()} for ${services?.at(one).join(', ')}`),
    stop: async (reason) => {
      const leaves = reason === 'shutdown' && keeper.held().length > 0 && (await isShuttingDown());
      await stop(reason === 'disabled' || leaves ? 'release' : 'keep');
      if (reason === 'disabled') await ports.remove();
    },
  };
}

export async function cleanUp({ client }: CleanUpContext): Promise<void> {
  for (const service of (await client.list({ ...resources.services, namespace: '' })).items) {
    const changed = withStatus(service, null, '');
    if (changed !== null) await client.update(resources.services, changed, 'status');
  }
}

/** Names the first address of each range that this node could not hold, also before a Service has it. */
function rangeWarnings(entries: readonly string[]): readonly string[] {
  const links = readSiteLinks();
  return entries.flatMap((entry) =>
    poolOf([entry])
      .map((address) => place(address, links))
      .flatMap((placement) => (placement.kind === 'elsewhere' ? placement.problem : []))
      .slice(0, 1),
  );
}

/** Keeps the kernel's rules in step with the setting `managementPorts`. */
function closePorts({ config, reservedPorts, clock, log, signal }: ComponentContext) {
  const wanted = derived(
    () => [config()],
    (now) => visitorRules(now, reservedPorts().keys()),
  );
  const ask: AskHelper = (request) => askHelper(request, config().containers.helper);
  const tables = keepTables({ ask, clock, log, signal });
  const { written, failure } = keepRules({ tables, clock, signal }, 'visitors', wanted);
  let isWritten = false;
  void written.then(() => {
    isWritten = true;
  });
  return {
    /** False while ports are open that must be closed. The node must then take no address. */
    isReady: () => wanted() === noVisitorRules || isWritten,
    warnings: () =>
      failure() && wanted() !== noVisitorRules
        ? [
            `The management ports are not closed at the virtual IPs on this node (${failure()}): see trivet logs system.`,
          ]
        : [],
    remove: () => ask({ operation: 'nft', input: noVisitorRules }).catch(() => null),
  };
}
