/** The series of the objects that make, scale and protect pods. Pure. */
import type { HorizontalPodAutoscaler } from '../../api/schemas/generated/types/api-autoscaling-v2.ts';
import { defineResource, resources } from '../../client/object-ref.ts';
import { allConditions, info, measured, oneCondition, owners, secondsOf } from './series.ts';

const autoscalers = defineResource<HorizontalPodAutoscaler>('autoscaling', 'v2', 'horizontalpodautoscalers');

export const workloadSeries = [
  measured('deployment', resources.deployments, ({ metadata, spec, status }) => ({
    metadata_generation: metadata.generation,
    spec_replicas: spec?.replicas,
    spec_paused: spec?.paused ?? false,
    status_observed_generation: status?.observedGeneration ?? 0,
    status_replicas: status?.replicas ?? 0,
    status_replicas_ready: status?.readyReplicas ?? 0,
    status_replicas_available: status?.availableReplicas ?? 0,
    status_replicas_unavailable: status?.unavailableReplicas ?? 0,
    status_replicas_updated: status?.updatedReplicas ?? 0,
    status_condition: allConditions(status?.conditions),
  })),
  measured('replicaset', resources.replicaSets, ({ metadata, spec, status }) => ({
    owner: owners(metadata),
    spec_replicas: spec?.replicas,
    status_replicas: status?.replicas ?? 0,
    status_ready_replicas: status?.readyReplicas ?? 0,
  })),
  measured('statefulset', resources.statefulSets, ({ metadata, spec, status }) => ({
    metadata_generation: metadata.generation,
    replicas: spec?.replicas,
    status_observed_generation: status?.observedGeneration ?? 0,
    status_replicas: status?.replicas ?? 0,
    status_replicas_ready: status?.readyReplicas ?? 0,
    status_replicas_available: status?.availableReplicas ?? 0,
    status_replicas_current: status?.currentReplicas ?? 0,
    status_replicas_updated: status?.updatedReplicas ?? 0,
    status_current_revision: info({ revision: status?.currentRevision }),
    status_update_revision: info({ revision: status?.updateRevision }),
  })),
  measured('daemonset', resources.daemonSets, ({ metadata, status }) => ({
    metadata_generation: metadata.generation,
    status_observed_generation: status?.observedGeneration ?? 0,
    status_current_number_scheduled: status?.currentNumberScheduled ?? 0,
    status_desired_number_scheduled: status?.desiredNumberScheduled ?? 0,
    status_updated_number_scheduled: status?.updatedNumberScheduled ?? 0,
    status_number_ready: status?.numberReady ?? 0,
    status_number_available: status?.numberAvailable ?? 0,
    status_number_unavailable: status?.numberUnavailable ?? 0,
    status_number_misscheduled: status?.numberMisscheduled ?? 0,
  })),
  measured('job', resources.jobs, ({ metadata, spec, status }) => ({
    info: 1,
    owner: owners(metadata),
    spec_completions: spec?.completions,
    complete: oneCondition(status?.conditions, 'Complete'),
    failed: oneCondition(status?.conditions, 'Failed'),
    status_active: status?.active ?? 0,
    status_succeeded: status?.succeeded ?? 0,
    status_failed: status?.failed ?? 0,
    status_start_time: secondsOf(status?.startTime),
    status_completion_time: secondsOf(status?.completionTime),
  })),
  measured('cronjob', resources.cronJobs, ({ spec, status }) => ({
    info: info({
      schedule: spec?.schedule,
      concurrency_policy: spec?.concurrencyPolicy,
      timezone: spec?.timeZone,
    }),
    spec_suspend: spec?.suspend ?? false,
    status_active: status?.active?.length ?? 0,
    status_last_schedule_time: secondsOf(status?.lastScheduleTime),
    status_last_successful_time: secondsOf(status?.lastSuccessfulTime),
  })),
  measured('horizontalpodautoscaler', autoscalers, ({ spec, status }) => ({
    info: info({
      scaletargetref_kind: spec?.scaleTargetRef?.kind,
      scaletargetref_name: spec?.scaleTargetRef?.name,
    }),
    spec_min_replicas: spec?.minReplicas,
    spec_max_replicas: spec?.maxReplicas,
    status_current_replicas: status?.currentReplicas ?? 0,
    status_desired_replicas: status?.desiredReplicas ?? 0,
    status_condition: allConditions(status?.conditions),
  })),
  measured('poddisruptionbudget', resources.podDisruptionBudgets, ({ status }) => ({
    status_current_healthy: status?.currentHealthy ?? 0,
    status_desired_healthy: status?.desiredHealthy ?? 0,
    status_expected_pods: status?.expectedPods ?? 0,
    status_pod_disruptions_allowed: status?.disruptionsAllowed ?? 0,
  })),
];
