/**
 * Keeps the record of the team in the datastore. Runs on the leader. Members get the record in the answers to
 * their reports, because spares have no datastore.
 */

import type { ValidParams } from '../../admin/methods.ts';
import { dateNow, monotonicNow, sleep } from '../../base/host/time.ts';
import { protocolOfReport, teamForPreviousVersion } from '../../base/previous-version.ts';
import type { Operator } from '../../config/operators-schema.ts';
import { maxTeamCharacters, type TeamRecord, teamOf, teamRecord } from '../../config/team.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import { readTokens, tokenKey } from '../enrolment/records.ts';
import type { MemberContext } from '../member-context.ts';
import type { Report, ReportBook } from '../members/reports.ts';
import { readRoster } from '../members/roster.ts';
import { operatorFingerprint } from '../operator/operator-key.ts';
import { bytesOf } from '../own-records.ts';
import { requiredProtocol } from '../previous-records.ts';
import { hearOwnSettings, settingsKeyOf } from '../settings.ts';
import { keyId } from './kubeconfig-key.ts';
import { hasOwner, kubeconfigsUnder, withKubeconfig } from './plan-kubeconfigs.ts';
import { findIssued, planExpiry, planTeam, type TeamSituation } from './plan-team.ts';
import type { RecordAnswer, RecordParams, TeamAnswer, TeamChange } from './protocol.ts';
import { readAuthorityIds, readTeam } from './stored-team.ts';

/** A change waits this long for the members that are online. */
const spreadMilliseconds = 8_000;
/** A longer record takes no further kubeconfig, so that removals still have room. */
const maxRecordingCharacters = 0.8 * maxTeamCharacters;

export class TeamDuty {
  readonly #context: MemberContext;
  readonly #book: ReportBook;
  #lastWrite: Promise<unknown> = Promise.resolve();

  constructor(context: MemberContext, book: ReportBook) {
    this.#context = context;
    this.#book = book;
  }

  /** Throws `RpcError` or `StoreError`. */
  async serve(params: ValidParams<'team'>): Promise<TeamAnswer> {
    this.#requireLeading();
    if (params.action === 'list') return this.#describe();
    const issued = await this.#inTurn(() => this.#change(params));
    await this.#untilSpread();
    return { ...this.#describe(), ...(issued && { issued }) };
  }

  async #change(params: TeamChange): Promise<TeamAnswer['issued']> {
    const { settings, clock, log } = this.#context;
    const { record, revision } = this.#read();
    // The member that has passed the request on may not know of the removal yet.
    if (record.removed.some(({ key }) => key === params.by))
      throw new RpcError('unknownOperator', 'Your key was removed. Nothing was changed.');
    const situation = {
      record,
      own: settings.now.base.operators,
      configured: this.#configured(),
      clock: clock.now(),
    };
    const next = planTeam(situation, params);
    const issued = params.action === 'remove' ? this.#issued(situation, params) : undefined;
    await this.#store(next, revision);
    log.warn({ action: params.action, who: params.name }, 'the team was changed');
    for (const { kind, name } of issued?.areRevoked ? issued.credentials : []) {
      if (kind === 'token')
        await this.#context.store.transact({ success: [{ operation: 'delete', key: tokenKey(name) }] });
      log.warn({ kind, name }, 'a credential was revoked with its issuer');
    }
    return issued;
  }

  #issued(
    situation: TeamSituation,
    removal: Extract<TeamChange, { action: 'remove' }>,
  ): TeamAnswer['issued'] {
    const record = planTeam(situation, { ...removal, revokesIssued: false });
    const { operators, colleagues, isIssued } = findIssued({ ...situation, record }, removal);
    const tokens = readTokens(this.#context.replica.machine.view).filter(
      (one) => one.usedBy === null && one.expiresAt >= situation.clock && isIssued(one),
    );
    return {
      areRevoked: removal.revokesIssued === true,
      credentials: [
        ...operators.map(({ name, issuedBy }) => ({ kind: 'operator', name, issuedBy }) as const),
        ...colleagues.map(({ name, issuedBy }) => ({ kind: 'user', name, issuedBy }) as const),
        ...tokens.map(({ id, issuedBy }) => ({ kind: 'token', name: id, issuedBy }) as const),
      ],
    };
  }

  /** Throws `StoreError` or `RpcError`. The code `refused` is final. */
  async recordKubeconfig({ row }: RecordParams): Promise<RecordAnswer> {
    this.#requireLeading();
    return await this.#inTurn(async () => {
      const { record, revision } = this.#read();
      if (!hasOwner(teamOf(this.#configured(), record), row) || record.revokedKubeconfigs?.includes(row.id))
        throw new RpcError(
          'refused',
          'The leader does not know your key with this role. See: trivet operators',
        );
      const { next, displaced } = withKubeconfig(
        record,
        row,
        readAuthorityIds(this.#context.replica.machine.view),
      );
      if (JSON.stringify(next).length > maxRecordingCharacters)
        throw new RpcError(
          'refused',
          'The team’s record is full. Revoke kubeconfigs: trivet kubeconfig --list',
        );
      await this.#store(next, revision);
      for (const id of displaced)
        this.#context.log.warn({ id }, 'a kubeconfig has ended, because the list is full');
      return { serial: record.serial + 1, displaced };
    });
  }

  /** Removes expired keys for good, so that a clock that goes back cannot make them valid again. */
  async expire(): Promise<void> {
    const { settings, clock, log } = this.#context;
    if (settings.now.team.operators.every(({ expiresAt }) => expiresAt === null)) return;
    const clocks = [dateNow(), ...this.#book.wallClocks(monotonicNow()).values()];
    // The second latest clock counts, so that one clock in the future removes no key.
    const isAlone = this.#others().length === 0;
    const date = isAlone ? dateNow() : (clocks.sort((a, b) => b - a)[1] ?? 0);
    const { record, revision } = this.#read();
    const next = planExpiry(record, { date, clock: clock.now() });
    if (next === null) return;
    await this.#store(next, revision);
    log.warn('the key of an operator has expired');
  }

  #requireLeading(): void {
    if (this.#context.replica.status().role !== 'leader')
      throw new RpcError('notLeader', 'This node does not lead: try again.');
  }

  /** Runs writes one after the other, so that simultaneous commands do not refuse each other. */
  #inTurn<Result>(write: () => Promise<Result>): Promise<Result> {
    const result = this.#lastWrite.then(() => this.#requireLeading()).then(write);
    this.#lastWrite = result.catch(() => {});
    return result;
  }

  #read() {
    return readTeam(this.#context.replica.machine.view);
  }

  async #store(record: TeamRecord, revision: number): Promise<void> {
    const { clusterId } = this.#context;
    const key = settingsKeyOf('team');
    const value = bytesOf(teamRecord, { ...record, clusterId, serial: record.serial + 1 });
    const { succeeded } = await this.#context.store.transact({
      compare: [{ target: 'modifyRevision', key, is: revision }],
      success: [{ operation: 'put', key, value }],
    });
    if (!succeeded)
      throw new RpcError('busy', 'Someone else is changing the team: nothing was done, try again.');
    hearOwnSettings(this.#context);
    await this.#context.settings.saved;
  }

  async #untilSpread(): Promise<void> {
    const deadline = monotonicNow() + spreadMilliseconds;
    const isOnline = ({ id }: { id: NodeId }): boolean => this.#book.isFresh(id, monotonicNow());
    while (this.#behind().some(isOnline) && monotonicNow() < deadline) await sleep(100);
  }

  #describe(): TeamAnswer {
    const { record } = this.#read();
    const { operators } = teamOf(this.#configured(), record);
    const names = new Map(operators.map(({ key, name }) => [keyId(key), name]));
    return {
      operators: operators.map(({ name, key, role, expiresAt }) => ({
        name,
        fingerprint: operatorFingerprint(key),
        role,
        expiresAt: expiresAt === null ? null : new Date(expiresAt).toISOString(),
        source: record.operators.some((one) => one.key === key) ? 'command' : 'configuration',
        issuedBy: record.operators.find((one) => one.key === key)?.issuedBy,
      })),
      former: record.removed.map(({ name, key, why }) => ({
        name,
        fingerprint: operatorFingerprint(key),
        why,
      })),
      colleagues: record.colleagues,
      kubeconfigs: kubeconfigsUnder(record, readAuthorityIds(this.#context.replica.machine.view)).map(
        (row) => ({ ...row, operator: names.get(row.owner) ?? '(unknown)' }),
      ),
      revokedKubeconfigs: record.revokedKubeconfigs ?? [],
      waitingFor: record.serial === 0 ? [] : this.#behind().map(({ name }) => name),
      ...teamForPreviousVersion,
    };
  }

  #configured(): readonly Operator[] {
    const reported = this.#others().flatMap(({ report }) => report?.operators ?? []);
    const all = [...reported, ...this.#context.settings.now.base.operators];
    return [...new Map(all.map((operator) => [operator.key, operator])).values()];
  }

  /**
   * Refuses a member whose reports show that it ignores the record, because a removed operator would keep all
   * rights through it. Throws `RpcError`.
   */
  requireFollower(id: NodeId): void {
    const report = this.#book.get(id)?.report;
    if (report === undefined || report.team !== undefined) return;
    if (protocolOfReport(report) >= requiredProtocol(this.#context.replica.machine.view)) return;
    throw new RpcError(
      'invalid',
      `${report.name} is too old to follow the list of operators, so the cluster does not answer it. Write a new image to it.`,
    );
  }

  #behind() {
    const digest = this.#context.settings.digestOf('team');
    return this.#others().filter(({ report }) => report?.team !== digest);
  }

  #others(): readonly { id: NodeId; name: string; report: Report | null }[] {
    const { replica, identity } = this.#context;
    return readRoster(replica.machine.view)
      .filter(({ id }) => id !== identity.id)
      .map(({ id, name }) => ({ id, name, report: this.#book.get(id)?.report ?? null }));
  }
}
