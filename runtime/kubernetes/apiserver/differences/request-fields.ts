/** Trivet's support for the options of requests, and with the types that all kinds share. Pure. */
import { featureOff, type SupportTable } from './support.ts';

export const requestFields: SupportTable = {
  ObjectMeta: {
    implemented: `name generateName namespace selfLink uid resourceVersion generation creationTimestamp
      deletionTimestamp deletionGracePeriodSeconds labels annotations ownerReferences
      finalizers managedFields`,
  },
  OwnerReference: { implemented: 'apiVersion kind name uid controller blockOwnerDeletion' },
  ManagedFieldsEntry: { implemented: 'manager operation apiVersion time fieldsType fieldsV1 subresource' },
  LabelSelector: { implemented: 'matchLabels matchExpressions' },
  LabelSelectorRequirement: { implemented: 'key operator values' },
  Condition: { implemented: 'type status observedGeneration lastTransitionTime reason message' },
  GetOptions: { implemented: 'resourceVersion' },
  ListOptions: {
    implemented: `labelSelector fieldSelector watch allowWatchBookmarks resourceVersion
      resourceVersionMatch timeoutSeconds limit continue`,
    warned: [
      {
        fields: 'sendInitialEvents',
        text: 'has no effect without watch',
        when: (_, options) => options.watch !== true,
      },
      featureOff('shardSelector', 'ShardedListAndWatch'),
    ],
  },
  CreateOptions: { implemented: 'dryRun fieldManager fieldValidation' },
  UpdateOptions: { implemented: 'dryRun fieldManager fieldValidation' },
  PatchOptions: { implemented: 'dryRun force fieldManager fieldValidation' },
  DeleteOptions: {
    implemented: 'gracePeriodSeconds preconditions orphanDependents propagationPolicy dryRun',
    warned: [
      featureOff(
        'ignoreStoreReadErrorWithClusterBreakingPotential',
        'AllowUnsafeMalformedObjectDeletion',
        (value) => value === true,
      ),
    ],
  },
  Preconditions: { implemented: 'uid resourceVersion' },
  TableOptions: { implemented: 'includeObject' },
  PodLogOptions: {
    implemented: 'container follow previous sinceSeconds sinceTime timestamps tailLines limitBytes',
    warned: [
      {
        fields: 'insecureSkipTLSVerifyBackend',
        text: "has no effect, because members always check each other's certificates",
        when: (value) => value === true,
      },
      featureOff('stream', 'PodLogsQuerySplitStreams', (value) => value !== 'All'),
    ],
  },
  PodExecOptions: { implemented: 'stdin stdout stderr tty container command' },
  PodAttachOptions: { implemented: 'stdin stdout stderr tty container' },
  PodPortForwardOptions: { implemented: 'ports' },
  PodProxyOptions: { implemented: 'path' },
  ServiceProxyOptions: { implemented: 'path' },
  NodeProxyOptions: { implemented: 'path' },
};
