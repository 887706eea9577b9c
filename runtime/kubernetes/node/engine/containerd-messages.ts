/**
 * The messages of containerd's own API (containerd 1.7) that the node agent needs: images, content,
 * snapshots, containers and leases. Unused fields are left out.
 */
import { methodsOf } from './grpc-methods.ts';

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

export const method = methodsOf(table, 'containerd.services.');

/** The value of `WriteContentRequest.action` for a request that contains the whole document. */
export const commitContent = 2;
