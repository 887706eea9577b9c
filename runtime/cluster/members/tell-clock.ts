/**
 * Helps a member with a version before 0.4.0 whose certificate has expired. As a voter, such a member renews
 * the certificate itself, by its own outdated copy of the cluster's clock. It takes a later time only from
 * the leader's answer to a report.
 */
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { type ReportAnswer, reportAnswerSchema, reportSchema, roleIn } from './reports.ts';
import { isMemberOrRetired } from './roster.ts';

/**
 * Returns an answer that has the time, but no keys, settings or addresses. The report is not recorded. Null
 * if this node does not lead, or if the sender is no member with such a version.
 */
export function tellClock(
  { replica, clock }: MemberContext,
  from: NodeId,
  params: unknown,
): ReportAnswer | null {
  const { role, leader, term, configuration } = replica.status();
  const report = reportSchema.safeParse(params).data;
  const isBefore040 = report !== undefined && report.team === undefined;
  if (role !== 'leader' || !isBefore040 || !isMemberOrRetired(replica.machine.view, from)) return null;
  return reportAnswerSchema.parse({
    leading: true,
    leader,
    term,
    role: roleIn(configuration, from),
    // A spare deletes its data only after settled answers.
    settled: false,
    members: [],
    clock: clock.now(),
  });
}
