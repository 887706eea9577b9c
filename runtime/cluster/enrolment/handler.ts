/**
 * The operator's actions on enrolment: list the waiting machines, approve or refuse one, and open or close
 * enrolment for machines that know the secret. Runs on the leader.
 */

import type { ValidParams } from '../../admin/methods.ts';
import type { EnrolmentAnswer } from '../../admin/protocol.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { findNode } from '../find-node.ts';
import type { MemberContext } from '../member-context.ts';
import { readRetired } from '../members/roster.ts';
import { trustedKeys } from '../vouchers/admission.ts';
import { type EnrolmentRecord, isTimeOver, objectToAdmission } from './admission.ts';
import {
  applicantKey,
  encodeApplicant,
  encodeEnrolment,
  enrolmentKey,
  readApplicants,
  readEnrolment,
  type WaitingApplicant,
} from './records.ts';

/** Carries out the action and returns the state afterwards. Throws `RpcError` or `StoreError`. */
export async function serveEnrolmentAction(
  context: MemberContext,
  params: ValidParams<'nodes.enrolment'>,
): Promise<EnrolmentAnswer> {
  // If the enrolment window has expired, record that now. Otherwise raising the time limit in the settings
  // could reopen the window.
  await closeInTime(context);
  const view = context.replica.machine.view;
  switch (params.action) {
    case 'list':
      break;
    case 'open':
      await putRecord(context, { openedAt: context.clock.now(), admitted: 0, closed: null });
      context.log.warn('enrolment was opened: whoever knows the secret may join');
      break;
    case 'close':
      await putRecord(context, { ...readEnrolment(view).record, closed: 'person' });
      context.log.warn('enrolment was closed');
      break;
    case 'approve': {
      const applicant = findApplicant(view, params.node);
      const value = encodeApplicant({ ...applicant, approved: true });
      await context.store.transact({
        success: [{ operation: 'put', key: applicantKey(applicant.id), value }],
      });
      context.log.warn({ node: applicant.name, id: applicant.id }, 'a machine was approved');
      break;
    }
    case 'refuse': {
      const { id } = findApplicant(view, params.node);
      await context.store.transact({ success: [{ operation: 'delete', key: applicantKey(id) }] });
      break;
    }
  }
  return describe(context);
}

/**
 * Closes enrolment when its time is over. It then stays closed until an operator opens it. The leader calls
 * this function in every round of its duties. Rejects with `StoreError`.
 */
export async function closeInTime(context: MemberContext): Promise<void> {
  const { record } = readEnrolment(context.replica.machine.view);
  if (
    record.closed === null &&
    isTimeOver(context.settings.now.cluster.enrolment, record, context.clock.now())
  )
    await putRecord(context, { ...record, closed: 'time' });
}

async function putRecord({ store }: MemberContext, record: EnrolmentRecord): Promise<void> {
  await store.transact({
    success: [{ operation: 'put', key: enrolmentKey, value: encodeEnrolment(record) }],
  });
}

/** Returns why the secret admits no machine at the moment; null if it admits at least some machines. */
export function whyClosed({
  replica,
  settings,
  clock,
}: Pick<MemberContext, 'replica' | 'settings' | 'clock'>): string | null {
  const { record } = readEnrolment(replica.machine.view);
  // Ignore `serials`: this setting excludes some machines, but does not close enrolment for all.
  const { serials: _, ...window } = settings.now.cluster.enrolment;
  return objectToAdmission(window, record, clock.now(), { serial: null });
}

function describe(context: MemberContext): EnrolmentAnswer {
  const { replica, clock, settings } = context;
  const view = replica.machine.view;
  const { record } = readEnrolment(view);
  return {
    closed: whyClosed(context),
    vouchers: trustedKeys(view, settings.now.cluster.enrolment.vouchers).length > 0,
    admitted: record.admitted,
    retired: readRetired(view).map(({ id, name, address }) => ({ id, name, address })),
    applicants: readApplicants(view).map(({ since, ...applicant }) => ({
      ...applicant,
      waitingSeconds: Math.max(0, clock.now() - since),
    })),
  };
}

function findApplicant(view: StateView, text: string): WaitingApplicant {
  return findNode(readApplicants(view), text, { none: 'There is no waiting machine', known: 'Waiting' });
}
