/**
 * Decides whether a machine that knows the enrolment secret may become a member. Pure. The secret admits
 * machines only while the enrolment window is open: for a certain time, or until a certain number of machines
 * is admitted. The datastore keeps the state of the window in the enrolment record. All times are from the
 * cluster's clock (`cluster-clock.ts`), never from a wall clock.
 */
import * as z from 'zod';
import type { EnrolmentWindow } from '../../config/enrolment-schema.ts';

export const enrolmentRecordSchema = z.object({
  /** When the window was opened, in seconds of the cluster's clock. */
  openedAt: z.number().min(0),
  /**
   * Number of machines admitted since then, not counting those that had a token or an operator's approval. In
   * the first window, the founder of the cluster counts too.
   */
  admitted: z.int().min(0),
  /**
   * Why the window is closed. The value `time` is stored so that a window that has expired stays closed, even
   * if the setting changes.
   */
  closed: z.enum(['person', 'removal', 'time']).nullable(),
});
export type EnrolmentRecord = z.infer<typeof enrolmentRecordSchema>;

/** The record of a cluster that has just been founded. */
export const firstRecord: EnrolmentRecord = { openedAt: 0, admitted: 1, closed: null };

export interface Applicant {
  /** The serial number that the machine claims; null if it has none. */
  readonly serial: string | null;
}

/**
 * Returns why the secret alone does not admit this machine, or null if it does. The caller adds advice for
 * the operator.
 */
export function objectToAdmission(
  window: EnrolmentWindow,
  record: EnrolmentRecord,
  nowSeconds: number,
  applicant: Applicant,
): string | null {
  if (record.closed === 'removal')
    return 'a node was removed, and whoever has its disk knows the enrolment secret';
  if (record.closed === 'person') return 'enrolment was closed with trivet nodes close';
  if (window.nodes !== undefined && record.admitted >= window.nodes)
    return `the enrolment secret admits ${window.nodes === 1 ? 'one machine' : `${window.nodes} machines`} (cluster.enrolment.nodes), and has admitted ${record.admitted} already`;
  if (record.closed === 'time' || isTimeOver(window, record, nowSeconds))
    return `the enrolment secret admits machines for ${window.hours === 1 ? 'one hour' : `${window.hours ?? 'some'} hours`} (cluster.enrolment.hours), and that time is over`;
  if (
    window.serials !== undefined &&
    !(applicant.serial !== null && window.serials.includes(applicant.serial))
  ) {
    const serial =
      applicant.serial === null ? 'this machine has none' : `this machine has ${applicant.serial}`;
    return `only machines with certain serial numbers are admitted (cluster.enrolment.serials), and ${serial}`;
  }
  return null;
}

export function isTimeOver(window: EnrolmentWindow, record: EnrolmentRecord, nowSeconds: number): boolean {
  return window.hours !== undefined && nowSeconds - record.openedAt > window.hours * 3600;
}
