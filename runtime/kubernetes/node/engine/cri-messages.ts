/**
 * The messages of the container runtime interface that a node agent needs (CRI v1, `api.proto` of cri-api
 * 0.32). `base/encoding/message-table.ts` derives the codecs and the TypeScript types from this table. The
 * names are CRI's, in camel case. Fields for Windows, deprecated fields and unused features are left out.
 * Times are nanoseconds since 1970, rounded to about a quarter of a microsecond.
 */
import type * as messages from '../../../base/encoding/message-table.ts';
import { methodsOf } from './grpc-methods.ts';

const table = {
  // The runtime
  VersionRequest: { version: 'string 1' },
  VersionResponse: {
    version: 'string 1',
    runtimeName: 'string 2',
    runtimeVersion: 'string 3',
    runtimeApiVersion: 'string 4',
  },
  StatusRequest: { verbose: 'bool 1' },
  StatusResponse: {
    status: 'RuntimeStatus 1',
    info: 'map<string,string> 2',
  },
  RuntimeStatus: { conditions: 'repeated RuntimeCondition 1' },
  RuntimeCondition: { type: 'string 1', status: 'bool 2', reason: 'string 3', message: 'string 4' },

  // Pod sandboxes
  RunPodSandboxRequest: { config: 'PodSandboxConfig 1', runtimeHandler: 'string 2' },
  RunPodSandboxResponse: { podSandboxId: 'string 1' },
  PodSandboxConfig: {
    metadata: 'PodSandboxMetadata 1',
    hostname: 'string 2',
    logDirectory: 'string 3',
    dnsConfig: 'DNSConfig 4',
    labels: 'map<string,string> 6',
    annotations: 'map<string,string> 7',
    linux: 'LinuxPodSandboxConfig 8',
  },
  PodSandboxMetadata: { name: 'string 1', uid: 'string 2', namespace: 'string 3', attempt: 'uint32 4' },
  DNSConfig: { servers: 'repeated string 1', searches: 'repeated string 2', options: 'repeated string 3' },
  LinuxPodSandboxConfig: {
    cgroupParent: 'string 1',
    securityContext: 'LinuxSandboxSecurityContext 2',
    sysctls: 'map<string,string> 3',
    resources: 'LinuxContainerResources 5',
  },
  LinuxSandboxSecurityContext: {
    namespaceOptions: 'NamespaceOption 1',
    runAsUser: 'Int64Value 3',
    runAsGroup: 'Int64Value 8',
    readonlyRootfs: 'bool 4',
    supplementalGroups: 'repeated int64 5',
    privileged: 'bool 6',
    seccomp: 'SecurityProfile 9',
    apparmor: 'SecurityProfile 10',
  },
  StopPodSandboxRequest: { podSandboxId: 'string 1' },
  StopPodSandboxResponse: {},
  RemovePodSandboxRequest: { podSandboxId: 'string 1' },
  RemovePodSandboxResponse: {},
  PodSandboxStatusRequest: { podSandboxId: 'string 1', verbose: 'bool 2' },
  PodSandboxStatusResponse: {
    status: 'PodSandboxStatus 1',
    info: 'map<string,string> 2',
    containersStatuses: 'repeated ContainerStatus 3',
    timestamp: 'int64 4',
  },
  PodSandboxStatus: {
    id: 'string 1',
    metadata: 'PodSandboxMetadata 2',
    state: 'int32 3',
    createdAt: 'int64 4',
    network: 'PodSandboxNetworkStatus 5',
    linux: 'LinuxPodSandboxStatus 6',
    labels: 'map<string,string> 7',
    annotations: 'map<string,string> 8',
    runtimeHandler: 'string 9',
  },
  PodSandboxNetworkStatus: { ip: 'string 1', additionalIps: 'repeated PodIP 2' },
  PodIP: { ip: 'string 1' },
  LinuxPodSandboxStatus: { namespaces: 'Namespace 1' },
  Namespace: { options: 'NamespaceOption 2' },
  ListPodSandboxRequest: { filter: 'PodSandboxFilter 1' },
  PodSandboxFilter: {
    id: 'string 1',
    state: 'PodSandboxStateValue 2',
    labelSelector: 'map<string,string> 3',
  },
  PodSandboxStateValue: { state: 'int32 1' },
  ListPodSandboxResponse: { items: 'repeated PodSandbox 1' },
  PodSandbox: {
    id: 'string 1',
    metadata: 'PodSandboxMetadata 2',
    state: 'int32 3',
    createdAt: 'int64 4',
    labels: 'map<string,string> 5',
    annotations: 'map<string,string> 6',
    runtimeHandler: 'string 7',
  },

  // Security and resources, of sandboxes and containers
  NamespaceOption: {
    network: 'int32 1',
    pid: 'int32 2',
    ipc: 'int32 3',
    targetId: 'string 4',
  },
  Int64Value: { value: 'int64 1' },
  SecurityProfile: { profileType: 'int32 1', localhostRef: 'string 2' },
  LinuxContainerResources: {
    cpuPeriod: 'int64 1',
    cpuQuota: 'int64 2',
    cpuShares: 'int64 3',
    memoryLimitInBytes: 'int64 4',
    oomScoreAdj: 'int64 5',
    cpusetCpus: 'string 6',
    hugepageLimits: 'repeated HugepageLimit 8',
    unified: 'map<string,string> 9',
  },
  HugepageLimit: { pageSize: 'string 1', limit: 'uint64 2' },

  // Containers
  CreateContainerRequest: {
    podSandboxId: 'string 1',
    config: 'ContainerConfig 2',
    sandboxConfig: 'PodSandboxConfig 3',
  },
  CreateContainerResponse: { containerId: 'string 1' },
  ContainerConfig: {
    metadata: 'ContainerMetadata 1',
    image: 'ImageSpec 2',
    command: 'repeated string 3',
    args: 'repeated string 4',
    workingDir: 'string 5',
    envs: 'repeated KeyValue 6',
    mounts: 'repeated Mount 7',
    devices: 'repeated Device 8',
    labels: 'map<string,string> 9',
    annotations: 'map<string,string> 10',
    logPath: 'string 11',
    stdin: 'bool 12',
    stdinOnce: 'bool 13',
    tty: 'bool 14',
    linux: 'LinuxContainerConfig 15',
    CDIDevices: 'repeated CDIDevice 17',
  },
  ContainerMetadata: { name: 'string 1', attempt: 'uint32 2' },
  ImageSpec: {
    image: 'string 1',
    annotations: 'map<string,string> 2',
    userSpecifiedImage: 'string 18',
    runtimeHandler: 'string 19',
  },
  KeyValue: { key: 'string 1', value: 'string 2' },
  Mount: {
    containerPath: 'string 1',
    hostPath: 'string 2',
    readonly: 'bool 3',
    propagation: 'int32 5',
    recursiveReadOnly: 'bool 8',
    image: 'ImageSpec 9',
  },
  Device: { containerPath: 'string 1', hostPath: 'string 2', permissions: 'string 3' },
  CDIDevice: { name: 'string 1' },
  LinuxContainerConfig: {
    resources: 'LinuxContainerResources 1',
    securityContext: 'LinuxContainerSecurityContext 2',
  },
  LinuxContainerSecurityContext: {
    capabilities: 'Capability 1',
    privileged: 'bool 2',
    namespaceOptions: 'NamespaceOption 3',
    runAsUser: 'Int64Value 5',
    runAsGroup: 'Int64Value 12',
    runAsUsername: 'string 6',
    readonlyRootfs: 'bool 7',
    supplementalGroups: 'repeated int64 8',
    noNewPrivs: 'bool 11',
    maskedPaths: 'repeated string 13',
    readonlyPaths: 'repeated string 14',
    seccomp: 'SecurityProfile 15',
    apparmor: 'SecurityProfile 16',
  },
  Capability: {
    addCapabilities: 'repeated string 1',
    dropCapabilities: 'repeated string 2',
  },
  StartContainerRequest: { containerId: 'string 1' },
  StartContainerResponse: {},
  StopContainerRequest: { containerId: 'string 1', timeout: 'int64 2' },
  StopContainerResponse: {},
  RemoveContainerRequest: { containerId: 'string 1' },
  RemoveContainerResponse: {},
  ListContainersRequest: { filter: 'ContainerFilter 1' },
  ContainerFilter: {
    id: 'string 1',
    state: 'ContainerStateValue 2',
    podSandboxId: 'string 3',
    labelSelector: 'map<string,string> 4',
  },
  ContainerStateValue: { state: 'int32 1' },
  ListContainersResponse: { containers: 'repeated Container 1' },
  Container: {
    id: 'string 1',
    podSandboxId: 'string 2',
    metadata: 'ContainerMetadata 3',
    image: 'ImageSpec 4',
    imageRef: 'string 5',
    state: 'int32 6',
    createdAt: 'int64 7',
    labels: 'map<string,string> 8',
    annotations: 'map<string,string> 9',
    imageId: 'string 10',
  },
  ContainerStatusRequest: { containerId: 'string 1', verbose: 'bool 2' },
  ContainerStatusResponse: { status: 'ContainerStatus 1', info: 'map<string,string> 2' },
  ContainerStatus: {
    id: 'string 1',
    metadata: 'ContainerMetadata 2',
    state: 'int32 3',
    createdAt: 'int64 4',
    startedAt: 'int64 5',
    finishedAt: 'int64 6',
    exitCode: 'int32 7',
    image: 'ImageSpec 8',
    imageRef: 'string 9',
    reason: 'string 10',
    message: 'string 11',
    labels: 'map<string,string> 12',
    annotations: 'map<string,string> 13',
    mounts: 'repeated Mount 14',
    logPath: 'string 15',
    resources: 'ContainerResources 16',
    imageId: 'string 17',
    user: 'ContainerUser 18',
  },
  ContainerResources: { linux: 'LinuxContainerResources 1' },
  ContainerUser: { linux: 'LinuxContainerUser 1' },
  LinuxContainerUser: { uid: 'int64 1', gid: 'int64 2', supplementalGroups: 'repeated int64 3' },
  UpdateContainerResourcesRequest: {
    containerId: 'string 1',
    linux: 'LinuxContainerResources 2',
    annotations: 'map<string,string> 4',
  },
  UpdateContainerResourcesResponse: {},
  ReopenContainerLogRequest: { containerId: 'string 1' },
  ReopenContainerLogResponse: {},
  GetEventsRequest: {},
  ContainerEventResponse: {
    containerId: 'string 1',
    containerEventType: 'int32 2',
    createdAt: 'int64 3',
    podSandboxStatus: 'PodSandboxStatus 4',
    containersStatuses: 'repeated ContainerStatus 5',
  },

  // Commands and streams
  ExecSyncRequest: { containerId: 'string 1', cmd: 'repeated string 2', timeout: 'int64 3' },
  ExecSyncResponse: { stdout: 'bytes 1', stderr: 'bytes 2', exitCode: 'int32 3' },
  ExecRequest: {
    containerId: 'string 1',
    cmd: 'repeated string 2',
    tty: 'bool 3',
    stdin: 'bool 4',
    stdout: 'bool 5',
    stderr: 'bool 6',
  },
  ExecResponse: { url: 'string 1' },
  AttachRequest: {
    containerId: 'string 1',
    stdin: 'bool 2',
    tty: 'bool 3',
    stdout: 'bool 4',
    stderr: 'bool 5',
  },
  AttachResponse: { url: 'string 1' },
  PortForwardRequest: { podSandboxId: 'string 1', port: 'repeated int32 2' },
  PortForwardResponse: { url: 'string 1' },

  // Statistics
  ContainerStatsRequest: { containerId: 'string 1' },
  ContainerStatsResponse: { stats: 'ContainerStats 1' },
  ContainerStats: {
    attributes: 'ContainerAttributes 1',
    cpu: 'CpuUsage 2',
    memory: 'MemoryUsage 3',
    writableLayer: 'FilesystemUsage 4',
  },
  ContainerAttributes: {
    id: 'string 1',
    metadata: 'ContainerMetadata 2',
    labels: 'map<string,string> 3',
    annotations: 'map<string,string> 4',
  },
  CpuUsage: { timestamp: 'int64 1', usageCoreNanoSeconds: 'UInt64Value 2', usageNanoCores: 'UInt64Value 3' },
  UInt64Value: { value: 'uint64 1' },
  MemoryUsage: {
    timestamp: 'int64 1',
    workingSetBytes: 'UInt64Value 2',
    availableBytes: 'UInt64Value 3',
    usageBytes: 'UInt64Value 4',
    rssBytes: 'UInt64Value 5',
    pageFaults: 'UInt64Value 6',
    majorPageFaults: 'UInt64Value 7',
  },
  FilesystemUsage: {
    timestamp: 'int64 1',
    usedBytes: 'UInt64Value 3',
    inodesUsed: 'UInt64Value 4',
  },
  ListContainerStatsRequest: { filter: 'ContainerStatsFilter 1' },
  ContainerStatsFilter: { id: 'string 1', podSandboxId: 'string 2', labelSelector: 'map<string,string> 3' },
  ListContainerStatsResponse: { stats: 'repeated ContainerStats 1' },

  // Images
  ImageStatusRequest: { image: 'ImageSpec 1', verbose: 'bool 2' },
  ImageStatusResponse: { image: 'Image 1', info: 'map<string,string> 2' },
  Image: {
    id: 'string 1',
    repoTags: 'repeated string 2',
    repoDigests: 'repeated string 3',
    size: 'uint64 4',
    uid: 'Int64Value 5',
    username: 'string 6',
    spec: 'ImageSpec 7',
    pinned: 'bool 8',
  },
  ListImagesRequest: { filter: 'ImageFilter 1' },
  ImageFilter: { image: 'ImageSpec 1' },
  ListImagesResponse: { images: 'repeated Image 1' },
  PullImageRequest: { image: 'ImageSpec 1', auth: 'AuthConfig 2', sandboxConfig: 'PodSandboxConfig 3' },
  AuthConfig: {
    username: 'string 1',
    password: 'string 2',
    auth: 'string 3',
    serverAddress: 'string 4',
    identityToken: 'string 5',
    registryToken: 'string 6',
  },
  PullImageResponse: { imageRef: 'string 1' },
  RemoveImageRequest: { image: 'ImageSpec 1' },
  RemoveImageResponse: {},
  ImageFsInfoRequest: {},
  ImageFsInfoResponse: {
    imageFilesystems: 'repeated FilesystemUsage 1',
  },
} as const;

type Table = typeof table;
export type CriMessageName = keyof Table;

/** A decoded message: a plain object. */
export type CriMessage<N extends CriMessageName> = messages.Message<Table, N, number>;
/** A message to send. Every field is optional. */
export type CriDraft<N extends CriMessageName> = messages.Draft<Table, N, number>;

export const criMethod = methodsOf(table, 'runtime.v1.');

/** The numbers of CRI's enumerations. A field that is missing in a message is 0. */
export const cri = {
  sandboxState: { ready: 0, notReady: 1 },
  containerState: { created: 0, running: 1, exited: 2, unknown: 3 },
  containerEvent: { created: 0, started: 1, stopped: 2, deleted: 3 },
  /**
   * Which Linux namespace a container uses: the pod's, its own, the node's, or that of the container
   * `targetId`. Always set `pid`: Kubernetes' default is `container`, but a missing field means `pod`.
   */
  namespace: { pod: 0, container: 1, node: 2, target: 3 },
  mountPropagation: { private: 0, hostToContainer: 1, bidirectional: 2 },
  securityProfile: { runtimeDefault: 0, unconfined: 1, localhost: 2 },
} as const;
