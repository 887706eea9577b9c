/** etcd's Maintenance service over a store: status, alarms, defragmentation, checksums, and snapshots. */
import { createHash } from 'node:crypto';
import type { Alarm, Store } from '../store.ts';
import { alarmActions, alarmNumbers } from './alarm-numbers.ts';
import { refused } from './cluster-services.ts';
import { writeEtcdSnapshot } from './etcd-snapshot.ts';
import type { HeaderSource } from './header.ts';
import { codec, type Draft } from './messages.ts';
import { fromHexId, type Long, toNumber } from './numbers.ts';
import { type Service, type StreamCall, streaming, unary } from './rpc-methods.ts';
import { GrpcError, grpcCode } from './status.ts';

const snapshotResponses = codec('SnapshotResponse');
/**
 * The version of the etcd API, not of Trivet. Clients use it to decide which features they may use:
 * kube-apiserver, for example, requests progress notifications only from etcd 3.5.13 or later.
 */
export const apiVersion = '3.5.16';
const nobody: Long = { low: 0, high: 0, unsigned: true };

export function maintenanceService(store: Store, headers: HeaderSource): Service {
  return [
    unary('Maintenance/Status', 'EmptyRequest', 'StatusResponse', () => describeStatus(headers)),
    unary('Maintenance/Alarm', 'AlarmRequest', 'AlarmResponse', async (request) => {
      if (request.action === alarmActions.activate) {
        throw new GrpcError(grpcCode.unimplemented, 'etcdserver: alarms are raised by the store itself');
      }
      if (request.action !== alarmActions.deactivate) return await describeAlarms(headers);
      const before = await describeAlarms(headers);
      const alarm = alarmOf(request.alarm);
      await store.disarm(alarm);
      const { header } = await describeAlarms(headers);
      return { header, alarms: (before.alarms ?? []).filter((item) => item.alarm === request.alarm) };
    }),
    unary('Maintenance/Defragment', 'EmptyRequest', 'HeaderResponse', async () => {
      await store.defragment();
      return { header: await headers.newest() };
    }),
    unary('Maintenance/Hash', 'EmptyRequest', 'HashResponse', async () => {
      const { hash, revision } = await store.hash(0);
      return { header: headers.header(revision), hash };
    }),
    unary('Maintenance/HashKV', 'HashKvRequest', 'HashKvResponse', async (request) => {
      const result = await store.hash(Math.max(0, toNumber(request.revision)));
      return {
        header: headers.header(result.revision),
        hash: result.hash,
        compactRevision: result.compactedRevision,
        hashRevision: result.revision,
      };
    }),
    streaming('Maintenance/Snapshot', 'EmptyRequest', 'SnapshotResponse', (call) =>
      sendSnapshot(store, headers, call),
    ),
    refused('Maintenance/MoveLeader', 'leadership moves by itself when the leader stops'),
    refused('Maintenance/Downgrade', 'versions change with the image; there is nothing to downgrade here'),
  ];
}

async function describeStatus(headers: HeaderSource): Promise<Draft<'StatusResponse'>> {
  const status = await headers.refresh();
  const alarms = status.alarms.map(
    ({ member, alarm }) =>
      `memberID:${BigInt(`0x${member}`)} alarm:${alarm === 'noSpace' ? 'NOSPACE' : 'CORRUPT'} `,
  );
  return {
    header: headers.header(status.revision),
    version: apiVersion,
    dbSize: status.sizeBytes,
    dbSizeInUse: status.sizeInUseBytes,
    leader: status.leader === null ? nobody : fromHexId(status.leader),
    raftIndex: status.raftIndex,
    raftAppliedIndex: status.appliedIndex,
    raftTerm: status.raftTerm,
    errors: status.leader === null ? ['etcdserver: no leader', ...alarms] : alarms,
    isLearner: status.learner,
  };
}

async function describeAlarms(headers: HeaderSource): Promise<Draft<'AlarmResponse'>> {
  const status = await headers.refresh();
  return {
    header: headers.header(status.revision),
    alarms: status.alarms.map(({ member, alarm }) => ({
      memberId: fromHexId(member),
      alarm: alarmNumbers[alarm],
    })),
  };
}

function alarmOf(number: number): Alarm {
  for (const [alarm, itsNumber] of Object.entries(alarmNumbers)) {
    if (itsNumber === number) return alarm as Alarm;
  }
  throw new GrpcError(grpcCode.invalidArgument, `etcdserver: there is no alarm ${number}`);
}

/** etcdctl accepts a snapshot only if it consists of whole sectors followed by a SHA-256. */
const sectorBytes = 512;

async function sendSnapshot(store: Store, headers: HeaderSource, call: StreamCall): Promise<void> {
  for await (const _request of call.requests) break;
  const header = await headers.newest();
  const hash = createHash('sha256');
  let sentBytes = 0;
  const send = async (blob: Uint8Array, remainingBytes: number): Promise<void> => {
    if (call.gone.aborted) throw new GrpcError(grpcCode.cancelled, 'the client is gone');
    hash.update(blob);
    sentBytes += blob.length;
    await call.send(snapshotResponses.encodeFramed({ header, remainingBytes, blob }));
  };
  await writeEtcdSnapshot(store, send);
  const missing = (sectorBytes - (sentBytes % sectorBytes)) % sectorBytes;
  if (missing > 0) await send(new Uint8Array(missing), 0);
  await call.send(snapshotResponses.encodeFramed({ header, remainingBytes: 0, blob: hash.digest() }));
}
