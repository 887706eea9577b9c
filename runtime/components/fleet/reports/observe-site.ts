/** Collects the state of the site for its report. */

import type { ClusterStatus } from '../../../admin/protocol.ts';
import { servedKubernetes } from '../../../base/kubernetes-version.ts';
import { protocolOf } from '../../../base/previous-version.ts';
import { redactProblem } from '../../../base/problems/problem.ts';
import { oldestProtocol, protocol } from '../../../base/protocol.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { readRecord as readBackupRecord } from '../../backup/addon/own-objects.ts';
import type { NodeServices } from '../../component.ts';
import {
  fleetInventory,
  imageInventory,
  inventoryOf,
  inventoryRef,
  isAllApplied,
} from '../../manifests/apply/inventory.ts';
import { reportedSources } from '../../manifests/read/source-status.ts';
import { trialRef, verdictsIn } from '../../manifests/state/verdicts.ts';
import { factsIn } from '../../nodes/system-facts.ts';
import { circumstancesOf } from '../../problems/observed-workloads.ts';
import type { Statuses } from '../../problems/read-statuses.ts';
import { statusProblems } from '../../problems/status-problems.ts';
import { readStored } from '../../rollout/stored-state.ts';
import { parseLabels } from '../declaration.ts';
import { originOf } from '../format/orders.ts';
import type { Outcome, Report } from '../format/report.ts';
import { joinKeyStates } from '../keys/machine-key.ts';
import { readRevisions } from '../orders/plan-revisions.ts';
import { openAccepted, readRecord } from '../own-objects.ts';
import { listImages, reportedProblems, type WatchedWorkloads } from './applications.ts';
import { latestOutcome, type SiteState } from './plan-report.ts';
import { joinRemoteAccess } from './remote-access.ts';

type Machine = Report['machines'][number];

/** Each node gives this to the node that reports. */
export interface MachineStatus extends ClusterStatus {
  readonly keys?: Report['keys'];
  readonly disk: Machine['disk'];
  readonly request: Outcome | null;
  readonly requests?: readonly Outcome[];
  readonly unreadRequest?: Report['unreadRequest'];
  readonly remoteAccess?: Report['remoteAccess'];
}

/** Needs no quorum. */
export async function observeMachines(
  { config, credentials, addons }: NodeServices,
  { own, others }: Statuses<MachineStatus>,
  watched: WatchedWorkloads | null = null,
): Promise<SiteState> {
  const { labels, intervalSeconds } = addonSettings(config(), 'fleet');
  const shown = statusProblems(own, others);
  const statuses = [own, ...others];
  const withAddon = statuses.filter(
    ({ self }) => !own.nodes.some(({ id, isWitness }) => id === self.id && isWitness),
  );
  return {
    labels: parseLabels(labels),
    intervalSeconds,
    // A member that is too old runs nothing, so it does not hold the site's orders back.
    protocol: Math.max(oldestProtocol, Math.min(protocol, ...own.nodes.map(protocolOf))),
    clusterId: credentials().clusterId,
    reporter: own.self.name,
    hasQuorum: false,
    isHighlyAvailable: own.highAvailability,
    keys: joinKeyStates(statuses.flatMap(({ keys }) => keys ?? [])),
    remoteAccess: joinRemoteAccess(statuses.map(({ remoteAccess }) => remoteAccess)),
    kubernetes: servedKubernetes,
    machines: own.nodes.map(({ id, name, role, online, version, trivet, isWitness }) => {
      const status = statuses.find(({ self }) => self.id === id);
      return {
        id,
        name,
        role,
        isOnline: online,
        version,
        trivet,
        system: systemOf(status?.system),
        disk: status?.disk ?? null,
        ...(isWitness && { isWitness }),
      };
    }),
    problems: (watched ? reportedProblems(shown, watched, circumstancesOf(own)) : shown).map(redactProblem),
    ...(watched && { applications: listImages(watched.workloads) }),
    addons: (await addons()).addons.flatMap(({ name, state }) =>
      state === 'disabled' ? [] : { name, state },
    ),
    request: latestOutcome(withAddon.map(({ request }) => request)),
    requests: statuses.flatMap(({ requests = [] }) => requests),
    unreadRequest: own.unreadRequest,
    updates: null,
    manifests: [],
    backup: null,
    configuration: null,
  };
}

/** Adds the facts that only the API has. Rejects with `ApiError`. */
export async function observeCluster(client: ApiClient, state: SiteState): Promise<SiteState> {
  const { items } = await client.list({ ...resources.nodes, namespace: '', metadataOnly: true });
  const facts = new Map(items.map((node) => [node.metadata.name, factsIn(node)]));
  const channel = [...facts.values()].find((one) => one?.source)?.source?.channel ?? null;
  const { manifests, releases } = await readManifests(client);
  const { revision, problems } = await readRecord(client);
  const accepted = await openAccepted(client).about();
  const release =
    accepted?.revision === revision ? (await readRevisions(client, accepted)).release : revision;
  const hasObjects = manifests.some(({ origin, isApplied }) => isApplied && origin === originOf(release));
  const isUnproven = releases.some(
    ({ origin, outcome }) => origin === originOf(release) && outcome !== 'passed',
  );
  const hasBackups = state.addons.some(({ name }) => name === 'backup');
  return {
    ...state,
    hasQuorum: true,
    machines: state.machines.map((one) => ({ ...one, system: one.system ?? systemOf(facts.get(one.name)) })),
    updates: await readUpdates(client, channel),
    manifests,
    releases,
    backup: hasBackups ? await readLastBackup(client) : null,
    configuration:
      revision === 0
        ? null
        : {
            revision,
            isApplied: hasObjects && !isUnproven && problems.length === 0,
            ...(release !== revision && { release }),
          },
  };
}

function systemOf(facts: Machine['system'] | undefined): Machine['system'] {
  if (!facts) return null;
  const { name, architecture, target, version, state } = facts;
  return { name, architecture, target, version, state };
}

async function readLastBackup(client: ApiClient): Promise<Report['backup']> {
  const { completeAt, access } = (await readBackupRecord({ client })) ?? {};
  return { completeAt: completeAt ? Math.round(completeAt) : null, ...(access && { access }) };
}

async function readUpdates(client: ApiClient, channel: string | null): Promise<Report['updates']> {
  const stored = await readStored(client);
  if (stored === null) return null;
  const { paused, pin, failures, skipped } = stored.state;
  const reported = (all: typeof failures | typeof skipped) =>
    all.map(({ version, node, reason }) => ({ version, node, reason }));
  return {
    channel,
    paused,
    pin,
    failures: reported(failures),
    skipped: reported(skipped),
    text: stored.text,
  };
}

async function readManifests(client: ApiClient) {
  const sources = (await reportedSources(client)).map((name) => [name, inventoryOf(name)] as const);
  const all = [['image', imageInventory], ['fleet', fleetInventory], ...sources] as const;
  const reads = all.map(async ([name, inventory]) => {
    const found: ObjectLike<ConfigMap> | null = await client.find(inventoryRef(inventory));
    return found ? [{ name, origin: found.data?.origin ?? '', isApplied: isAllApplied(found) }] : [];
  });
  const trials = all.map(([, inventory]) => client.find(trialRef(inventory)));
  const [lists, found] = await Promise.all([Promise.all(reads), Promise.all(trials)]);
  return {
    manifests: lists.flat(),
    releases: found.flatMap(verdictsIn).map(({ origin, outcome }) => ({ origin, outcome })),
  };
}
