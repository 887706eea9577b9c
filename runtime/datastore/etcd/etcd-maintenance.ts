/** Status and maintenance of an external etcd. Calls go to the endpoint that is currently in use. */
import { createHash } from 'node:crypto';
import { type Store, StoreError, type StoreMember, type StoreStatus } from '../store.ts';
import { alarmActions, alarmNumbers } from './alarm-numbers.ts';
import { type EtcdClient, method } from './etcd-client.ts';
import type { Message } from './messages.ts';
import { toHexId, toNumber } from './numbers.ts';
import { toStoreError } from './status.ts';

const statusMethod = method('Maintenance/Status', 'EmptyRequest', 'StatusResponse');
const membersMethod = method('Cluster/MemberList', 'MemberListRequest', 'MemberListResponse');
const alarmMethod = method('Maintenance/Alarm', 'AlarmRequest', 'AlarmResponse');
const defragmentMethod = method('Maintenance/Defragment', 'EmptyRequest', 'HeaderResponse');
const hashMethod = method('Maintenance/HashKV', 'HashKvRequest', 'HashKvResponse');
const snapshotMethod = method('Maintenance/Snapshot', 'EmptyRequest', 'SnapshotResponse');

type Maintenance = Pick<Store, 'status' | 'disarm' | 'defragment' | 'hash' | 'snapshot'>;

export function etcdMaintenance(client: EtcdClient): Maintenance {
  return {
    async status() {
      const [status, list, alarms] = await Promise.all([
        client.call(statusMethod, {}, true),
        client.call(membersMethod, { linearizable: false }, true),
        readAlarms(client),
      ]);
      const leader = toHexId(status.leader);
      return {
        clusterId: toHexId(status.header!.clusterId),
        memberId: toHexId(status.header!.memberId),
        version: status.version,
        leader: /^0+$/.test(leader) ? null : leader,
        raftTerm: toNumber(status.raftTerm),
        raftIndex: toNumber(status.raftIndex),
        appliedIndex: toNumber(status.raftAppliedIndex),
        revision: toNumber(status.header!.revision),
        sizeBytes: toNumber(status.dbSize),
        sizeInUseBytes: toNumber(status.dbSizeInUse),
        learner: status.isLearner,
        alarms,
        members: list.members.map(
          (member): StoreMember => ({
            id: toHexId(member.id),
            name: member.name,
            address: (member.peerUrls[0] ?? '').replace(/^https?:\/\//, ''),
            learner: member.isLearner,
          }),
        ),
      };
    },

    /**
     * Disarms the alarm of each member with a separate request, because etcd has no request for all members.
     */
    async disarm(alarm) {
      const answer = await client.call(alarmMethod, { action: alarmActions.get }, true);
      for (const { memberId, alarm: number } of answer.alarms) {
        if (number !== alarmNumbers[alarm]) continue;
        await client.call(alarmMethod, { action: alarmActions.deactivate, memberId, alarm: number }, true);
      }
    },

    async defragment() {
      await client.call(defragmentMethod, {}, true);
    },

    async hash(revision) {
      const answer = await client.call(hashMethod, { revision }, true);
      return {
        hash: answer.hash,
        revision: revision === 0 ? toNumber(answer.header!.revision) : revision,
        compactedRevision: Math.max(0, toNumber(answer.compactRevision)),
      };
    },

    /**
     * The last piece that etcd sends is the SHA-256 of all earlier pieces. This hash is checked here and not
     * passed on.
     */
    async snapshot(onPiece) {
      const stream = await client.stream(snapshotMethod);
      const hash = createHash('sha256');
      let held: Message<'SnapshotResponse'> | null = null;
      try {
        stream.write({});
        stream.end();
        for await (const message of stream as AsyncIterable<Message<'SnapshotResponse'>>) {
          if (held !== null) {
            hash.update(held.blob);
            await onPiece(held.blob, toNumber(held.remainingBytes));
          }
          held = message;
        }
      } catch (error) {
        const { code, details } = error as { code?: number; details?: string };
        if (error instanceof StoreError || typeof code !== 'number') throw error;
        throw toStoreError(code, details ?? String(error));
      } finally {
        stream.cancel();
      }
      if (held === null || !hash.digest().equals(held.blob)) {
        throw new StoreError('unavailable', 'the snapshot from etcd is damaged or incomplete; take another');
      }
    },
  };
}

async function readAlarms(client: EtcdClient): Promise<StoreStatus['alarms']> {
  const answer = await client.call(alarmMethod, { action: alarmActions.get }, true);
  return answer.alarms.map((item) => ({
    member: toHexId(item.memberId),
    alarm: item.alarm === alarmNumbers.noSpace ? 'noSpace' : 'corrupt',
  }));
}
