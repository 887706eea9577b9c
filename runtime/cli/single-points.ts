/** The part of `trivet status` about the workloads that one lost machine would stop. */

import { type AdminClient, isAdminError } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { oneLine } from '../base/terminal-output.ts';
import type { SinglePoints } from '../components/problems/describe-point.ts';

export interface ShownStatus extends ClusterStatus {
  /** Missing with one machine, without a leader, and if the node has no API. */
  readonly singlePoints?: SinglePoints;
  /** Why the node could not find `singlePoints` out. */
  readonly singlePointsError?: string;
}

/** The rest of the status is more urgent, so it does not wait longer. */
const limitMilliseconds = 5_000;
/** Further workloads are only counted. */
const maxShown = 5;
const label = 'at risk:   ';

/** Never rejects. It uses a request of its own, because alerts and trials read the status all the time. */
export async function withSinglePoints(
  status: ClusterStatus,
  connect: () => Promise<Pick<AdminClient, 'request' | 'close'>>,
): Promise<ShownStatus> {
  if (status.leader === null || status.nodes.length < 2) return status;
  let client: Awaited<ReturnType<typeof connect>> | undefined;
  try {
    client = await connect();
    const options = { timeoutMilliseconds: limitMilliseconds };
    const singlePoints = await client.request('status.singlePoints', {}, options);
    return singlePoints === null ? status : { ...status, singlePoints };
  } catch (error) {
    // A node whose API does not run refuses the request, and so does an outdated one.
    if (isAdminError(error) && error.code === 'refused' && error.reason !== 'internal') return status;
    return { ...status, singlePointsError: (error as Error).message };
  } finally {
    client?.close();
  }
}

export function formatSinglePoints({ singlePoints, singlePointsError }: ShownStatus): readonly string[] {
  const lines = singlePoints ? linesOf(singlePoints) : [];
  if (singlePointsError) lines.push(`The workloads were not examined: ${singlePointsError}`);
  return lines.map((line, index) => (index === 0 ? label : ' '.repeat(label.length)) + oneLine(line));
}

function linesOf({ stopped, stayDown, workloads, isComplete }: SinglePoints): string[] {
  if (stopped === 0) return [];
  const explained = workloads.filter(({ cause }) => cause !== 'onePod').slice(0, maxShown);
  const single = workloads.filter(({ cause }) => cause === 'onePod').slice(0, maxShown);
  const more = stopped - explained.length - single.length;
  const count = `${isComplete ? '' : 'At least '}${stopped} workload${stopped === 1 ? '' : 's'}`;
  return [
    `${count} would stop with one lost machine, and ${stayDown || 'none'} would stay down.`,
    ...explained.flatMap(({ title, advice }) => (advice ? [title, `  ${advice}`] : title)),
    ...(single.length > 0
      ? [`With one pod, which returns by itself: ${single.map(({ subject }) => subject).join(', ')}.`]
      : []),
    ...(more > 0 ? [`And ${more} more: trivet status --json`] : []),
  ];
}
