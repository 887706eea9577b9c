/**
 * Keeps the record of the team in the datastore. Runs on the leader. Members get the record in the answers to
 * their reports, because spares have no datastore.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf } from '../../base/problems/problem.ts';
import { partOf } from '../../config/cluster-settings.ts';
import type { Operator } from '../../config/operators-schema.ts';
import { emptyTeam, parseTeam, type TeamRecord, teamOf } from '../../config/team.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import type { Report, ReportBook } from '../members/reports.ts';
import { readRoster } from '../members/roster.ts';
import { operatorFingerprint } from '../operator/operator-key.ts';
import { hearOwnSettings, readSettings, settingsKeyOf } from '../settings.ts';
import { planExpiry, planTeam } from './plan-team.ts';
import type { TeamAnswer, TeamParams } from './protocol.ts';

/** A change waits this long for the members that are online. */
const spreadMilliseconds = 8_000;

export class TeamDuty {
  readonly #context: MemberContext;
  readonly #book: ReportBook;

  constructor(context: MemberContext, book: ReportBook) {
    this.#context = context;
    this.#book = book;
  }

  /** Throws `RpcError` or `StoreError`. */
  async serve(params: TeamParams): Promise<TeamAnswer> {
    const { replica, settings, clock, log } = this.#context;
    if (replica.status().role !== 'leader')
      throw new RpcError('notLeader', 'This node does not lead: try again.');
    if (params.action === 'list') return this.#describe();
    const { record, revision } = this.#read();
    // The member that has passed the request on may not know of the removal yet.
    if (record.removed.some(({ key }) => key === params.by))
      throw new RpcError('unknownOperator', 'Your key was removed. Nothing was changed.');
    const own = settings.now.base.operators;
    const next = planTeam({ record, own, configured: this.#configured(), clock: clock.now() }, params);
    await this.#store(next, revision);
    log.warn({ action: params.action, who: params.name }, 'the team was changed');
    await this.#untilSpread();
    return this.#describe();
  }

  /** Removes expired keys for good, so that a clock that goes back cannot make them valid again. */
  async expire(): Promise<void> {
    const { settings, clock, log } = this.#context;
    if (settings.now.team.operators.every(({ expiresAt }) => expiresAt === null)) return;
    const clocks = [Date.now(), ...this.#book.wallClocks(performance.now()).values()];
    // The second latest clock counts, so that one clock in the future removes no key.
    const isAlone = this.#others().length === 0;
    const date = isAlone ? Date.now() : (clocks.sort((a, b) => b - a)[1] ?? 0);
    const { record, revision } = this.#read();
    const next = planExpiry(record, { date, clock: clock.now() });
    if (next === null) return;
    await this.#store(next, revision);
    log.warn('the key of an operator has expired');
  }

  problems(): readonly Problem[] {
    const { team, settings } = this.#context.settings.now;
    const ignored = [
      ...(team.serial > 0 ? ['the changes of operators and colleagues'] : []),
      ...Object.keys(settings).filter((key) => partOf(key) === 'access'),
    ];
    if (ignored.length === 0) return [];
    return this.outdated().map((name) =>
      problemOf(
        'MemberOutdated',
        `Node ${name}`,
        `${name} runs an earlier version, which ignores ${ignored.join(', ')}: update this machine.`,
      ),
    );
  }

  #read(): { readonly record: TeamRecord; readonly revision: number } {
    const { text, revision } = readSettings(this.#context.replica.machine.view, 'team');
    const record = revision === 0 ? emptyTeam : parseTeam(text);
    if (record === null)
      throw new RpcError('invalid', 'This version cannot read the list of operators: update the machines.');
    return { record, revision };
  }

  async #store(record: TeamRecord, revision: number): Promise<void> {
    const { clusterId } = this.#context;
    const key = settingsKeyOf('team');
    const value = new TextEncoder().encode(
      JSON.stringify({ ...record, clusterId, serial: record.serial + 1 }),
    );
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
    const deadline = performance.now() + spreadMilliseconds;
    const isOnline = ({ id }: { id: NodeId }): boolean => this.#book.isFresh(id, performance.now());
    while (this.#behind().some(isOnline) && performance.now() < deadline) await sleep(100);
  }

  #describe(): TeamAnswer {
    const { record } = this.#read();
    return {
      operators: teamOf(this.#configured(), record).operators.map(({ name, key, role, expiresAt }) => ({
        name,
        fingerprint: operatorFingerprint(key),
        role,
        expiresAt: expiresAt === null ? null : new Date(expiresAt).toISOString(),
        source: record.operators.some((one) => one.key === key) ? 'command' : 'configuration',
      })),
      former: record.removed.map(({ name, key, why }) => ({
        name,
        fingerprint: operatorFingerprint(key),
        why,
      })),
      colleagues: record.colleagues,
      waitingFor: record.serial === 0 ? [] : this.#behind().map(({ name }) => name),
      outdated: record.serial === 0 ? [] : this.outdated(),
    };
  }

  #configured(): readonly Operator[] {
    const reported = this.#others().flatMap(({ report }) => report?.operators ?? []);
    const all = [...reported, ...this.#context.settings.now.base.operators];
    return [...new Map(all.map((operator) => [operator.key, operator])).values()];
  }

  #behind() {
    const digest = this.#context.settings.digestOf('team');
    return this.#others().filter(({ report }) => report === null || (report.team ?? digest) !== digest);
  }

  /** The names of the members with a version before 0.4.0. */
  outdated(): readonly string[] {
    return this.#others().flatMap(({ name, report }) => (report && report.team === undefined ? name : []));
  }

  #others(): readonly { id: NodeId; name: string; report: Report | null }[] {
    const { replica, identity } = this.#context;
    return readRoster(replica.machine.view)
      .filter(({ id }) => id !== identity.id)
      .map(({ id, name }) => ({ id, name, report: this.#book.get(id)?.report ?? null }));
  }
}
