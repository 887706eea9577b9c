/** The state of this node's datastore, under the names that etcd's dashboards and alerts read. Pure. */
import { type Durations, durationBounds } from '../../../datastore/activity.ts';
import type { StoreStatus } from '../../../datastore/store.ts';
import { counter, gauge } from './metric-page.ts';
import { histogramSamples, type Metric } from './metric-types.ts';

/** An external etcd has no series here, because it serves its own. */
export function etcdMetrics(status: StoreStatus): readonly Metric[] {
  const { activity, leader, memberId } = status;
  if (activity === undefined) return [];
  return [
    gauge('etcd_server_id', 'The id of this member.', [{ labels: { server_id: memberId }, value: 1 }]),
    gauge('etcd_server_has_leader', '1 if this member knows a leader.', Number(leader !== null)),
    gauge('etcd_server_is_leader', '1 if this member leads.', Number(leader === memberId)),
    gauge('etcd_server_is_learner', '1 if this member has no vote.', Number(status.learner)),
    counter(
      'etcd_server_leader_changes_seen_total',
      'Terms whose entries this member has applied.',
      activity.leaderChanges,
    ),
    gauge('etcd_server_proposals_committed_total', 'The commit index.', status.raftIndex),
    gauge('etcd_server_proposals_applied_total', 'The applied index.', status.appliedIndex),
    gauge(
      'etcd_server_proposals_pending',
      'Writes of this node that wait for their result.',
      activity.pendingWrites,
    ),
    counter(
      'etcd_server_proposals_failed_total',
      'Writes of this node that got no result.',
      activity.failedWrites,
    ),
    gauge('etcd_server_quota_backend_bytes', 'The size at which writes are refused.', activity.quotaBytes),
    gauge('etcd_mvcc_db_total_size_in_bytes', 'The size of the database file.', status.sizeBytes),
    gauge('etcd_mvcc_db_total_size_in_use_in_bytes', 'The used part of that file.', status.sizeInUseBytes),
    gauge('etcd_debugging_mvcc_current_revision', 'The newest revision on this member.', status.revision),
    histogram(
      'etcd_disk_wal_fsync_duration_seconds',
      'Seconds until a write to the log was durable.',
      activity.logWrites,
    ),
    histogram(
      'etcd_disk_backend_commit_duration_seconds',
      'Seconds of a commit of the database.',
      activity.stateCommits,
    ),
  ];
}

function histogram(name: string, help: string, { counts, sumSeconds: sum }: Durations): Metric {
  return {
    name,
    help,
    type: 'histogram',
    read: () => histogramSamples(name, {}, { bounds: durationBounds, counts, sum }),
  };
}
