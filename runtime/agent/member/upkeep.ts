/**
 * Serves the administration requests for backups, restores, and recovery after a lost quorum. Changes of the
 * node's membership are only prepared here. The agent then stops, and its next start carries them out.
 */

import { createHash, type Hash } from 'node:crypto';
import type { AdminResult, ValidParams } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { closeSync, fsyncSync, openSync, writeSync } from '../../base/host/files.ts';
import { randomUUID } from '../../base/host/random.ts';
import { dateNow, setTimeout } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { protocol } from '../../base/protocol.ts';
import { systemVersion } from '../../base/version.ts';
import { within } from '../../base/within.ts';
import { isHeld } from '../../cluster/backup/held-cluster.ts';
import { upkeepMethods } from '../../cluster/backup/methods.ts';
import { keptByRecovery, keptByRestore } from '../../cluster/kept-records.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import { openFromBackup, sealForBackup, siteKeyOf } from '../../cluster/keys/backup-keys.ts';
import { readPredecessors, readRoster } from '../../cluster/members/roster.ts';
import { loadedPrefix } from '../../components/images/store/record.ts';
import type { Team } from '../../config/team.ts';
import { prefixEnd } from '../../datastore/state-machine/model.ts';
import { StoreError } from '../../datastore/store.ts';
import type { OpenedSnapshot } from '../../datastore/store-core.ts';
import { deriveSecretKeys, type SecretKeys } from '../../peers/secret.ts';
import type { CoreState } from '../core/core-state.ts';
import { wasDamagedAlone } from '../damaged-data.ts';
import type { MemberNode } from './member-node.ts';
import {
  beginRenewal,
  copyOwnState,
  countEncrypted,
  prepareEmptyRenewal,
  prepareRenewal,
  type RenewalOptions,
} from './renewal.ts';

/** If a read takes longer than this, the cluster is assumed to have no quorum. */
const quorumMilliseconds = 3_000;
/** The agent waits this long before it stops, so that its last answer can still be sent. */
const restartMilliseconds = 300;

interface Upload {
  readonly handle: number;
  readonly hash: Hash;
  readonly sizeBytes: number;
  readonly digest: string;
  /** Null if this machine cannot decrypt the keys in the backup, or if the backup has none. */
  readonly apiKeys: ApiKeys | null;
  /** Whether the backup contains the keys that encrypt its Secrets. */
  readonly hasKeys: boolean;
  readonly withoutSecrets: boolean;
  readonly replace: boolean;
  written: number;
}

export class Upkeep {
  readonly #node: CoreState;
  readonly #team: () => Team;
  #upload: Upload | null = null;

  constructor(node: CoreState, team: () => Team) {
    this.#node = node;
    this.#team = team;
  }

  readonly handlers = upkeepMethods.serve({
    'backup.open': ({ password }) => this.#openBackup(password),
    'backup.piece': async ({ id, offset }) => {
      const piece = await this.#requireMember().storeCore.snapshotPiece(id, offset);
      return { data: Buffer.from(piece).toString('base64') };
    },
    'backup.close': ({ id }) =>
      this.#requireMember()
        .storeCore.closeSnapshot(id)
        .then(() => null),
    'restore.begin': (params) => this.#beginRestore(params),
    'restore.piece': ({ data }) => this.#takePiece(Buffer.from(data, 'base64')),
    'restore.finish': (params) => this.#finishRestore(params),
    'restore.secretKeys': (params) => this.#resealKeys(params),
    'restore.siteKey': ({ from }) => {
      const keys = this.#secretKeys(from);
      return { siteKey: keys && siteKeyOf(keys) };
    },
    recover: ({ confirm = null }) => this.#recover(confirm),
  });

  async #openBackup(password: string | undefined): Promise<AdminResult<'backup.open'>> {
    const member = this.#requireMember();
    const claims = await countClaims(member);
    const status = await member.storeCore.status();
    const { readStoredReleases } = await import('../../components/manifests/state/applied-releases.ts');
    const { recipientsOf, sealForOperators } = await import('./backup-recipients.ts');
    const team = this.#team();
    const opened: OpenedSnapshot = await member.storeCore.openSnapshot();
    const releases = await readStoredReleases(member.store);
    const { id, ...copied } = opened;
    return {
      id,
      ...(claims !== null && { claims }),
      recipients: recipientsOf(team, member),
      protocol,
      header: {
        clusterName: this.#node.config.cluster.name,
        clusterId: status.clusterId,
        node: this.#node.identity.name,
        version: systemVersion,
        quorum: claims !== null,
        ...copied,
        apiKeys: sealedKeysOf(member.apiKeys, password ?? member.enrolmentKeys),
        operatorKeys: password === undefined ? sealForOperators(team, member) : undefined,
        madeAt: new Date(dateNow()).toISOString(),
        releases,
      },
    };
  }

  async #beginRestore(params: ValidParams<'restore.begin'>): Promise<AdminResult<'restore.begin'>> {
    const { sizeBytes, digest, confirm, withoutSecrets, replace } = params;
    const { cluster, dataDirectory } = this.#node.config;
    this.#requireBlank(replace);
    requireConfirmation(
      confirm,
      cluster.name,
      'This machine will start a new cluster with the data of the backup',
    );
    this.#abandon();
    const handle = openSync(beginRenewal(dataDirectory), 'w', 0o600);
    const kept = {
      apiKeys: this.#openKeys(params),
      hasKeys: params.apiKeys !== null,
      withoutSecrets,
      replace,
    };
    this.#upload = { handle, hash: createHash('sha256'), sizeBytes, digest, ...kept, written: 0 };
    return {};
  }

  #requireBlank(replace: boolean): void {
    const { config, identity, member } = this.#node;
    if (member === null || isHeld(member.view)) return;
    const roster = readRoster(member.view);
    const isAlone = roster.length === 1 && roster[0]?.id === identity.id;
    if (isAlone && replace) return;
    const other = isAlone ? ', or add --replace to give up the cluster of this machine' : '';
    const text = `This node is a member of the cluster "${config.cluster.name}". A backup is restored into a new cluster: restore it on a blank machine${other}.`;
    throw new AdminRefusal('notBlank', text);
  }

  /** The cluster's own keys open its own backups, also if the enrolment secret has changed since. */
  #resealKeys({ password, ...sealed }: ValidParams<'restore.secretKeys'>): AdminResult<'restore.secretKeys'> {
    const own = this.#requireMember().apiKeys;
    return { sealed: sealedKeysOf(this.#openKeys(sealed) ?? own, password) };
  }

  #openKeys({
    apiKeys,
    from,
    password,
  }: Pick<ValidParams<'restore.begin'>, 'apiKeys' | 'from' | 'password'>): ApiKeys | null {
    const secret = password ?? this.#secretKeys(from);
    return apiKeys === null || secret === null ? null : openFromBackup(apiKeys, secret);
  }

  async #takePiece(data: Buffer): Promise<AdminResult<'restore.piece'>> {
    const upload = this.#requireUpload();
    if (upload.written + data.length > upload.sizeBytes)
      throw new AdminRefusal('invalid', 'The upload has more bytes than were announced for the backup.');
    for (let done = 0; done < data.length;) done += writeSync(upload.handle, data, done);
    upload.hash.update(data);
    upload.written += data.length;
    return { written: upload.written };
  }

  async #finishRestore({ volumes }: ValidParams<'restore.finish'>): Promise<AdminResult<'restore.finish'>> {
    const { siteChanges } = await import('../../components/backup/restore/stored-changes.ts');
    const { hash, digest, sizeBytes, written, handle, apiKeys, hasKeys, withoutSecrets, replace } =
      this.#requireUpload();
    const { dataDirectory, cluster } = this.#node.config;
    const self = this.#node.identity;
    fsyncSync(handle);
    this.#abandon();
    if (written !== sizeBytes || hash.digest('hex') !== digest)
      throw new AdminRefusal('invalid', 'The backup was damaged in transit: nothing was changed. Try again.');
    this.#requireBlank(replace);
    if (apiKeys === null && !withoutSecrets) requireNoSecrets(dataDirectory, hasKeys);
    if (volumes) volumes.repository.address = volumes.repository.address.replace(/^:/, `${self.id}:`);
    const site = volumes && {
      ...volumes,
      self: self.name,
      expectedNodes: cluster.expect,
      newUid: randomUUID,
    };
    const { member } = this.#node;
    // The other members of a held cluster follow its successor.
    const predecessors = member !== null && isHeld(member.view) ? [member.clusterId] : [];
    const carryOver: RenewalOptions['carryOver'] = (old) => [
      ...keptByRestore(old, predecessors.length > 0),
      ...siteChanges(old, site ?? null, apiKeys),
    ];
    prepareRenewal(dataDirectory, self.id, { predecessors, apiKeys, carryOver });
    this.#restart('The backup is in place: the agent starts again and begins the new cluster with it.');
    return { clusterName: cluster.name };
  }

  /** Without `confirm`, only returns the plan of the recovery. */
  async #recover(confirm: string | null): Promise<AdminResult<'recover'>> {
    const { cluster, dataDirectory } = this.#node.config;
    if (this.#node.member === null && wasDamagedAlone(dataDirectory)) return this.#beginEmpty(confirm);
    const member = this.#requireMember();
    const plan = await member.recoveryPlan();
    if (plan.refusal !== null) throw new AdminRefusal('refused', plan.refusal);
    if (confirm === null) return { done: false, plan };
    requireConfirmation(confirm, cluster.name, 'Data that only other nodes have will be lost');
    const predecessors = [...readPredecessors(member.view), plan.clusterId];
    const { apiKeys } = member;
    this.#node.member = null;
    await member.close();
    try {
      const { recoveryChanges } = await import('../../components/backup/restore/stored-changes.ts');
      const carryOver: RenewalOptions['carryOver'] = (old) => [
        ...keptByRecovery(old),
        ...recoveryChanges(old),
      ];
      await copyOwnState(dataDirectory);
      prepareRenewal(dataDirectory, this.#node.identity.id, { predecessors, apiKeys, carryOver });
    } catch (error) {
      // The member is closed already. Only a new start opens its data again.
      this.#restart('The recovery failed and changed nothing: the agent starts again as a member.');
      throw new AdminRefusal(
        'failed',
        `The data could not be copied, so nothing was changed: ${messageOf(error)}. Free disk space, or recover on another node.`,
      );
    }
    this.#restart('This node begins a new cluster with its own data: the agent starts again.');
    return { done: true, plan };
  }

  #beginEmpty(confirm: string | null): AdminResult<'recover'> {
    const { cluster, dataDirectory } = this.#node.config;
    const warnings = [
      'The datastore is damaged, so the new cluster has only the objects and settings of its recipe. With a backup, use "trivet restore FILE --without-volumes" instead.',
      'Each volume returns to the PVC with its former namespace and name.',
    ];
    const plan = {
      clusterName: cluster.name,
      clusterId: 'damaged',
      log: { term: 0, index: 0 },
      notReachable: [],
      warnings,
    };
    if (confirm === null) return { done: false, plan };
    requireConfirmation(confirm, cluster.name, 'The new cluster will have none of the old objects');
    prepareEmptyRenewal(dataDirectory);
    this.#restart('This node begins an empty cluster with its volumes: the agent starts again.');
    return { done: true, plan };
  }

  /** An enrolment secret gives the keys of any cluster. Without it, only this cluster's keys are known. */
  #secretKeys(clusterName: string): SecretKeys | null {
    const { config, keys, member } = this.#node;
    if (config.cluster.secret !== undefined) return deriveSecretKeys(clusterName, config.cluster.secret);
    return clusterName === config.cluster.name ? (keys ?? member?.enrolmentKeys ?? null) : null;
  }

  #restart(message: string): void {
    setTimeout(() => this.#node.fail(new Error(message)), restartMilliseconds);
  }

  #requireMember(): MemberNode {
    const member = this.#node.member;
    if (member !== null) return member;
    throw new AdminRefusal('notMember', 'This node is not a member of a cluster yet, so it has no data.');
  }

  #requireUpload(): Upload {
    if (this.#upload === null)
      throw new AdminRefusal('invalid', 'No restore is under way: begin with restore.begin.');
    return this.#upload;
  }

  #abandon(): void {
    if (this.#upload !== null) closeSync(this.#upload.handle);
    this.#upload = null;
  }
}

function sealedKeysOf(apiKeys: ApiKeys | null, secret: SecretKeys | string | null): string | null {
  return apiKeys === null || secret === null ? null : sealForBackup(apiKeys, secret);
}

function requireNoSecrets(dataDirectory: string, hasKeys: boolean): void {
  const encrypted = countEncrypted(dataDirectory);
  if (encrypted === 0) return;
  beginRenewal(dataDirectory);
  const why = hasKeys
    ? `The backup has ${encrypted} Secrets that this machine cannot read: their keys are sealed for the full operators, and with the enrolment secret that the cluster had. Use such an operator’s key, or give this machine that secret (cluster.secret)`
    : `The backup has ${encrypted} Secrets, but not the keys to read them. Restore a backup that was made on a voter`;
  throw new AdminRefusal(
    'secrets',
    `${why}, or restore everything else: --without-secrets. Nothing was changed.`,
  );
}

/** Loaded images count too, because they are saved with the volumes. Returns null without a quorum. */
async function countClaims(member: MemberNode): Promise<number | null> {
  const ranges = ['persistentvolumeclaims/', `configmaps/kube-system/${loadedPrefix}`]
    .map((prefix) => new TextEncoder().encode(`/registry/${prefix}`))
    .map((key) => member.store.range({ key, end: prefixEnd(key), countOnly: true }));
  const read = Promise.all(ranges).then(
    (all) => all.reduce((sum, { count }) => sum + count, 0),
    (error: unknown) => {
      if (error instanceof StoreError) return null;
      throw error;
    },
  );
  return within(quorumMilliseconds, read);
}

function requireConfirmation(confirm: string, clusterName: string, warning: string): void {
  if (confirm === clusterName) return;
  throw new AdminRefusal(
    'notConfirmed',
    `${warning}. To confirm, give the cluster's name: --confirm ${clusterName}`,
  );
}
