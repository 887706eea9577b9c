/** Creates the objects that all modules of a member node share. */
import type { BackgroundFiles } from '../../base/files/background-files.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { systemVersion } from '../../base/version.ts';
import type { AddressKeeper } from '../../cluster/address-keeper.ts';
import type { RenewableCredentials } from '../../cluster/certificates/renewable-credentials.ts';
import { ClusterClock } from '../../cluster/cluster-clock.ts';
import { whyClosed } from '../../cluster/enrolment/handler.ts';
import { EnrolmentKeeper } from '../../cluster/enrolment/key.ts';
import { hasLiveTokens } from '../../cluster/enrolment/tokens.ts';
import { SealingKeeper } from '../../cluster/keys/sealing-key.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import type { RemovedKeeper } from '../../cluster/members/removed-keeper.ts';
import { openRangesKeeper } from '../../cluster/network/ranges-keeper.ts';
import { openSettingsKeeper } from '../../cluster/settings-keeper.ts';
import { realDependencies } from '../../datastore/clock.ts';
import { EmbeddedStore } from '../../datastore/embedded-store.ts';
import type { Replica } from '../../datastore/replica.ts';
import type { ReplicatedCore } from '../../datastore/replicated-core.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { StorageThread } from '../../datastore/storage-thread.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import type { PeerGate } from '../../peers/gate.ts';
import type { RaftLinks } from '../../peers/raft-links.ts';
import type { RpcLinks } from '../../peers/rpc-links.ts';
import type { MemberNodeOptions } from './member-options.ts';

/** The opened storage and connections of a member. */
export interface MemberParts {
  readonly replica: Replica;
  readonly core: ReplicatedCore;
  readonly rpc: RpcLinks;
  readonly addresses: AddressKeeper;
  readonly removed: RemovedKeeper;
  readonly gate: PeerGate;
  readonly credentials: RenewableCredentials;
  readonly raftLinks: RaftLinks;
  readonly storage: StorageThread;
  readonly files: BackgroundFiles;
}

/**
 * If certificates are valid for fewer hours than this, the cluster needs an accurate clock. The cluster's
 * time is then stored often.
 */
const exactBelowHours = 24;

const lookEveryMilliseconds = 10_000;

/**
 * @param knownApiKeys returns the digest of the API keys that this node has. It is called when the node
 *   reports to the leader.
 */
export function openMemberContext(
  options: MemberNodeOptions,
  parts: MemberParts,
  knownApiKeys: () => string,
): MemberContext {
  const { config, identity, membership, port, log } = options;
  const { replica, rpc, raftLinks, addresses, removed, credentials } = parts;
  const view = (): StateView => replica.machine.view;
  const store = new EmbeddedStore(parts.core, realDependencies.random);
  const settings = openSettingsKeeper(
    config,
    parts.files,
    log,
    options.onSettings,
    membership.credentials.clusterId,
  );
  const ranges = openRangesKeeper(config.dataDirectory, parts.files, log, options.onRanges);
  const sealing = new SealingKeeper({
    dataDirectory: config.dataDirectory,
    files: parts.files,
    self: identity.id,
    log,
    configuration: () => replica.status().configuration,
    request: rpc.request.bind(rpc),
  });
  const clock = new ClusterClock({
    view,
    store,
    isNeeded: (now) =>
      settings.now.cluster.enrolment.hours !== undefined ||
      settings.now.cluster.certificateHours < exactBelowHours ||
      hasLiveTokens(view(), now),
  });
  const enrolmentKey = new EnrolmentKeeper({
    dataDirectory: config.dataDirectory,
    clusterName: config.cluster.name,
    configured: options.secretKeys,
    view,
    store,
    sealing,
    log,
    onKept: options.onSecretKept,
    isOpen: () => whyClosed({ replica, settings, clock }) === null,
  });
  return {
    identity,
    version: systemVersion,
    clusterName: config.cluster.name,
    clusterId: membership.credentials.clusterId,
    expect: config.cluster.expect,
    sealing,
    settings,
    ranges,
    enrolmentKey,
    clock,
    certificates: options.certificates,
    ownAuthority: () => credentials.authority,
    knownApiKeys,
    failureDomain: config.cluster.failureDomain ?? null,
    weight: config.cluster.weight,
    isWitness: config.node.witness === true,
    isOnTrial: watchTrial(),
    port,
    replica,
    store,
    rpc,
    unreachableMilliseconds: (id) => raftLinks.unreachableMilliseconds(id),
    addresses,
    removed,
    log,
  };
}

/**
 * Finds out whether this machine's version is on trial. After an update, the new version is on trial until it
 * has proved its health. If the trial fails, the previous version runs again. Returns a function that tells
 * whether the version is on trial. Once that function has returned false, it does not check again, because no
 * new trial begins before the machine restarts.
 */
function watchTrial(): () => boolean {
  let isOnTrial = true;
  let lookedMilliseconds = Number.NEGATIVE_INFINITY;
  return () => {
    const now = monotonicNow();
    if (isOnTrial && now - lookedMilliseconds >= lookEveryMilliseconds) {
      lookedMilliseconds = now;
      isOnTrial = readSystemStatus()?.state === 'trial';
    }
    return isOnTrial;
  };
}
