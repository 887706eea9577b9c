/** Typed calls of containerd's own API, for work that CRI lacks. All calls throw `CriError`. */
import {
  type ApiDraft,
  type ApiMessage,
  type ApiMessageName,
  apiCodec,
  commitContent,
} from './containerd-messages.ts';
import { GrpcSocket, type Method } from './grpc-socket.ts';

/** The namespace in which containerd keeps the data of CRI. */
const namespace = 'k8s.io';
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
  createLease: method('leases.v1.Leases/Create', 'CreateLeaseRequest', 'Empty'),
  deleteLease: method('leases.v1.Leases/Delete', 'DeleteLeaseRequest', 'Empty'),
  listLeases: method('leases.v1.Leases/List', 'Empty', 'ListLeasesResponse'),
  listLeaseResources: method(
    'leases.v1.Leases/ListResources',
    'ListResourcesRequest',
    'ListResourcesResponse',
  ),
  contentInfo: method('content.v1.Content/Info', 'InfoRequest', 'InfoResponse'),
  writeStatus: method('content.v1.Content/Status', 'StatusRequest', 'StatusResponse'),
} as const;

function method<Q extends ApiMessageName, R extends ApiMessageName>(
  path: string,
  request: Q,
  response: R,
): Method<ApiDraft<Q>, ApiMessage<R>> {
  return {
    path: `/containerd.services.${path}`,
    encode: apiCodec(request).encode,
    decode: apiCodec(response).decode,
  };
}

type Methods = typeof methods;
type Request<M> = M extends Method<infer Q, infer _> ? Q : never;
type Response<M> = M extends Method<infer _, infer R> ? R : never;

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

  call<N extends keyof Methods>(name: N, request: Request<Methods[N]>): Promise<Response<Methods[N]>> {
    const to = methods[name] as unknown as Method<Request<Methods[N]>, Response<Methods[N]>>;
    return this.#connection.call(to, request, this.#options());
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
