/** Typed calls of containerd's own API, for work that CRI lacks. All calls throw `CriError`. */
import { commitContent, method } from './containerd-messages.ts';
import { unless } from './cri-error.ts';
import { type CallOptions, GrpcSocket, type Method } from './grpc-socket.ts';

/** The namespace in which containerd keeps the data of CRI. */
const namespace = 'k8s.io';
export const snapshotter = 'overlayfs';
const limitMilliseconds = 60_000;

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

type Methods = typeof methods;
type Request<M> = M extends Method<infer Q, infer _> ? Q : never;
type Response<M> = M extends Method<infer _, infer R> ? R : never;

type Use<Result> = (api: ContainerdApi) => Promise<Result>;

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
