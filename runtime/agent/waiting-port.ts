/**
 * The peer port of a machine that does not know its cluster yet. The port accepts connections only from
 * operators, who can then make the machine join a cluster.
 */

import { createPublicKey } from 'node:crypto';
import type { ClusterStatus } from '../admin/protocol.ts';
import { generateKeyPairSync } from '../base/host/random.ts';
import { dateNow } from '../base/host/time.ts';
import { plainAddress } from '../base/ip-address.ts';
import type { Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';
import { certificateThread } from '../cluster/certificates/thread.ts';
import { readSavedTeam } from '../cluster/team/saved-team.ts';
import type { OpenConfig } from '../config/layers.ts';
import { teamOf, unexpired } from '../config/team.ts';
import type { PeerPort } from '../peers/listener.ts';
import { openPeerPort } from '../peers/listener.ts';
import { RpcError } from '../peers/rpc.ts';
import { fingerprintOf } from '../peers/trust.ts';
import { openOperatorListener } from './administration/operator-listener.ts';
import { startWorker } from './core/start-worker.ts';
import { RefusalLog } from './member/refusal-log.ts';

/** The key with which a waiting machine identifies itself to operators. */
export interface WaitingKey {
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
  /** The fingerprint that the machine's console shows. */
  readonly fingerprint: string;
}

/**
 * Makes a key that is never stored. The machine's own identity is created later, when it joins a cluster. So
 * machines that boot from copies of a waiting machine's disk get different identities.
 */
export function makeWaitingKey(): WaitingKey {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    privateKey: privateKey.export({ format: 'pem', type: 'pkcs8' }).toString(),
    fingerprint: fingerprintOf(createPublicKey(privateKey)),
  };
}

/** Returns null if the port cannot be opened: the machine then waits for its cluster without a peer port. */
export async function openWaitingPort(
  config: OpenConfig,
  { privateKey, fingerprint }: WaitingKey,
  status: () => Promise<ClusterStatus>,
  log: Log,
): Promise<Pick<PeerPort, 'close'> | null> {
  try {
    const certificates = certificateThread(() => startWorker({ role: 'certificates' }));
    const certificate = await certificates.run('createSelfSigned', privateKey, fingerprint.slice(0, 16));
    const team = teamOf(config.operators, readSavedTeam(config.dataDirectory));
    const refusals = new RefusalLog(log);
    const port = await openPeerPort(config.peers, () => null, {
      onRaft: (socket) => void socket.destroy(),
      onRpc: (socket) => void socket.destroy(),
      onEnrolment: (socket) => void socket.destroy(),
      operators: openOperatorListener(config, () => unexpired(team, dateNow()), {
        hello: async () => {
          const { clusterName, self } = await status();
          return { clusterName, clusterId: null, name: self.name, ca: '', history: '' };
        },
        status,
        certificate: async () => {
          throw new RpcError('notMember', 'This machine is not a member of a cluster yet.');
        },
      }),
      onRefused: (address, kind, reason) => refusals.refused(plainAddress(address), kind, reason),
    });
    port.showIdentity({ privateKey, certificate });
    return port;
  } catch (error) {
    log.warn(`Operators cannot reach this machine while it waits: ${messageOf(error)}`);
    return null;
  }
}
