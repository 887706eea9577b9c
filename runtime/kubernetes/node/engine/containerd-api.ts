/** Typed calls of containerd's own API, for work that CRI lacks. All calls throw `CriError`. */
import { unless } from './cri-error.ts';
import { methodsOf } from './grpc-methods.ts';
import { type CallOptions, GrpcSocket, type Method } from './grpc-socket.ts';

/** The namespace in which containerd keeps the data of CRI. */
const namespace = 'k8s.io';
export const snapshotter = 'overlayfs';
const limitMilliseconds = 60_000;

type Methods = typeof methods;
type Request<M> = M extends Method<infer Q, infer _> ? Q : never;
type Response<M> = M extends Method<infer _, infer R> ? R : never;

type Use<Result> = (api: ContainerdApi) => Promise<Result>;

/**
 * The messages of containerd's own API (containerd 1.7) that the node agent needs: images, content,
 * snapshots, containers and leases. Unused fields are left out.
 */
const table = {
  Empty: {},

  Image: { name: 'string 1', labels: 'map<string,string> 2', target: 'Descriptor 3' },
  Descriptor: { mediaType: 'string 1', digest: 'string 2', size: 'int64 3' },
  ListImagesResponse: { images: 'repeated Image 1' },
  /** Used for the requests to create and to update an image, and for both responses. */
  ImageMessage: { image: 'Image 1' },
  DeleteImageRequest: { name: 'string 1' },

  WriteContentRequest: {
    action: 'int32 1',
    ref: 'string 2',
    total: 'int64 3',
    expected: 'string 4',
    offset: 'int64 5',
    data: 'bytes 6',
    labels: 'map<string,string> 7',
  },
  WriteContentResponse: { action: 'int32 1', digest: 'string 6' },
  InfoRequest: { digest: 'string 1' },
  InfoResponse: { info: 'ContentInfo 1' },
  UpdateContentRequest: { info: 'ContentInfo 1', updateMask: 'FieldMask 2' },
  FieldMask: { paths: 'repeated string 1' },
  ContentInfo: { digest: 'string 1', size: 'int64 2', labels: 'map<string,string> 5' },
  StatusRequest: { ref: 'string 1' },
  StatusResponse: { status: 'WriteStatus 1' },
  WriteStatus: { offset: 'int64 4' },

  PrepareSnapshotRequest: { snapshotter: 'string 1', key: 'string 2', parent: 'string 3' },
  PrepareSnapshotResponse: { mounts: 'repeated SnapshotMount 1' },
  SnapshotMount: { type: 'string 1', source: 'string 2', options: 'repeated string 4' },
  ApplyRequest: { diff: 'Descriptor 1', mounts: 'repeated SnapshotMount 2', syncFs: 'bool 4' },
  ApplyResponse: { applied: 'Descriptor 1' },
  CommitSnapshotRequest: {
    snapshotter: 'string 1',
    name: 'string 2',
    key: 'string 3',
    labels: 'map<string,string> 4',
  },
  /** Used for the requests to remove a snapshot and to describe it. */
  SnapshotKey: { snapshotter: 'string 1', key: 'string 2' },
  StatSnapshotResponse: { info: 'SnapshotInfo 1' },
  SnapshotInfo: { labels: 'map<string,string> 6' },

  GetContainerRequest: { id: 'string 1' },
  GetContainerResponse: { container: 'Container 1' },
  UpdateContainerRequest: { container: 'Container 1', updateMask: 'FieldMask 2' },
  /** `spec` has the OCI configuration as JSON. */
  Container: { id: 'string 1', spec: 'Any 5' },
  Any: { typeUrl: 'string 1', value: 'bytes 2' },

  CreateLeaseRequest: { id: 'string 1' },
  /** With `sync`, the call ends after containerd has deleted all unused data. */
  DeleteLeaseRequest: { id: 'string 1', sync: 'bool 2' },
  ListLeasesResponse: { leases: 'repeated Lease 1' },
  Lease: { id: 'string 1', createdAt: 'Timestamp 2' },
  Timestamp: { seconds: 'int64 1', nanos: 'int32 2' },
  ListResourcesRequest: { id: 'string 1' },
  ListResourcesResponse: { resources: 'repeated LeaseResource 1' },
  LeaseResource: { id: 'string 1', type: 'string 2' },
} as const;

const method = methodsOf(table, 'containerd.services.');

const methods = {
  listImages: method('images.v1.Images/List', 'Empty', 'ListImagesResponse'),
  createImage: method('images.v1.Images/Create', 'ImageMessage', 'ImageMessage'),
  updateImage: method('images.v1.Images/Update', 'ImageMessage', 'ImageMessage'),
  deleteImage: method('images.v1.Images/Delete', 'DeleteImageRequest', 'Empty'),
  writeContent: method('content.v1.Content/Write', 'WriteContentRequest', 'WriteContentResponse'),
  prepareSnapshot: method(
    'snapshots.v1.Snapshots/Prepare',
    'PrepareSnapshotRequest',
    'PrepareSnapshotResponse',
  ),
  commitSnapshot: method('snapshots.v1.Snapshots/Commit', 'CommitSnapshotRequest', 'Empty'),
  removeSnapshot: method('snapshots.v1.Snapshots/Remove', 'SnapshotKey', 'Empty'),
  statSnapshot: method('snapshots.v1.Snapshots/Stat', 'SnapshotKey', 'StatSnapshotResponse'),
  snapshotMounts: method('snapshots.v1.Snapshots/Mounts', 'SnapshotKey', 'PrepareSnapshotResponse'),
  getContainer: method('containers.v1.Containers/Get', 'GetContainerRequest', 'GetContainerResponse'),
  updateContainer: method('containers.v1.Containers/Update', 'UpdateContainerRequest', 'Empty'),
  applyDiff: method('diff.v1.Diff/Apply', 'ApplyRequest', 'ApplyResponse'),
  createLease: method('leases.v1.Leases/Create', 'CreateLeaseRequest', 'Empty'),
  deleteLease: method('leases.v1.Leases/Delete', 'DeleteLeaseRequest', 'Empty'),
  listLeases: method('leases.v1.Leases/List', 'Empty', 'ListLeasesResponse'),
  listLeaseResources: method(
    'leases.v1.Leases/ListResources',
    'ListResourcesRequest',
    'ListResourcesResponse',
  ),
  contentInfo: method('content.v1.Content/Info', 'InfoRequest', 'InfoResponse'),
  updateContent: method('content.v1.Content/Update', 'UpdateContentRequest', 'Empty'),
  writeStatus: method('content.v1.Content/Status', 'StatusRequest', 'StatusResponse'),
} as const;

/** The value of `WriteContentRequest.action` for a request that contains the whole document. */
const commitContent = 2;

export async function withClient<Result>(socket: string, use: Use<Result>, lease = ''): Promise<Result> {
  const api = new ContainerdApi(socket, lease);
  return await use(api).finally(() => api.close());
}

/** Protects the objects that `use` creates while it runs. Then containerd deletes all unused data. */
export function withLease<Result>(socket: string, id: string, use: Use<Result>): Promise<Result> {
  const leased: Use<Result> = async (api) => {
    await unless('alreadyExists', api.call('createLease', { id }));
    return await use(api).finally(() => unless('notFound', api.call('deleteLease', { id, sync: true })));
  };
  return withClient(socket, leased, id);
}

export class ContainerdApi {
  readonly #connection: GrpcSocket;
  readonly #lease: string;

  /**
   * @param lease the ID of a lease, which protects the objects created by these calls from garbage
   * collection. '' for a client that only reads.
   */
  constructor(socket: string, lease: string) {
    this.#connection = new GrpcSocket(socket);
    this.#lease = lease;
  }

  call<N extends keyof Methods>(
    name: N,
    request: Request<Methods[N]>,
    options: CallOptions = {},
  ): Promise<Response<Methods[N]>> {
    const to = methods[name] as unknown as Method<Request<Methods[N]>, Response<Methods[N]>>;
    return this.#connection.call(to, request, { ...this.#options(), ...options });
  }

  /** Stores a document, in one request. */
  async write(digest: string, data: Uint8Array, labels: Readonly<Record<string, string>>): Promise<void> {
    const request = {
      action: commitContent,
      ref: digest,
      expected: digest,
      total: data.length,
      data,
      labels,
    };
    // The method accepts a stream of requests, but one request is enough for a small document.
    for await (const _ of this.#connection.responses(methods.writeContent, request, this.#options()));
  }

  /** Adds a blob to the database whose file is already in containerd's directory. */
  async adopt(digest: string, size: number): Promise<void> {
    const request = { action: commitContent, ref: digest, expected: digest, total: size, offset: size };
    for await (const _ of this.#connection.responses(methods.writeContent, request, this.#options()));
  }

  close(): void {
    this.#connection.close();
  }

  #options(): { limitMilliseconds: number; headers: Record<string, string> } {
    return {
      limitMilliseconds,
      headers: { 'containerd-namespace': namespace, 'containerd-lease': this.#lease },
    };
  }
}
