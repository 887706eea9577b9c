/** Opens the peer port, and passes each connection to the member, to formation or to the operators. */

import { plainAddress } from '../../base/ip-address.ts';
import { noUpdate, updateMethod } from '../../cluster/enrolment/update-exchange.ts';
import type { Forming } from '../../cluster/forming/forming.ts';
import { addressForOthers } from '../../peers/address-book.ts';
import { strangerFrameLimitBytes } from '../../peers/frames.ts';
import { openPeerPort, type PeerPort } from '../../peers/listener.ts';
import { RpcError, serveRpc } from '../../peers/rpc.ts';
import { tokenIdOf } from '../../peers/token.ts';
import type { OperatorListener } from '../administration/operator-listener.ts';
import type { RefusalLog } from '../member/refusal-log.ts';
import type { CoreState } from './core-state.ts';

/** @param forming a function, because formation begins after the port is open */
export function servePeerPort(
  node: CoreState,
  forming: () => Forming,
  operators: OperatorListener,
  refusals: RefusalLog,
): Promise<PeerPort> {
  return openPeerPort(node.config.peers, (name) => findKey(node, name), {
    onRaft: (socket, peer) =>
      node.member ? node.member.listener.acceptRaft(socket, peer) : socket.destroy(),
    onRpc: (socket, peer) => (node.member ? node.member.listener.acceptRpc(socket, peer) : socket.destroy()),
    onEnrolment: (socket, name) => {
      const from = { remoteAddress: socket.remoteAddress ?? '', tokenId: tokenIdOf(name) };
      serveRpc(socket, strangerFrameLimitBytes, (method, params) =>
        serveEnrolment(node, forming, method, params, from),
      );
    },
    operators,
    onRefused: (address, kind, reason) => {
      // A member refuses its peers until it has opened its data. That is no reason for a warning.
      const isArriving = node.isOpeningMember || forming().isJoining;
      const isExpected = isArriving && kind !== 'wrongSecret' && kind !== 'unknownKey';
      if (!isExpected) refusals.refused(plainAddress(address), kind, reason);
    },
  });
}

/**
 * Returns the pre-shared key with this name, so that the caller can check that an enrolling machine has the
 * same key. Voters also know the keys of the cluster's tokens. Null if the name is unknown.
 */
function findKey(node: CoreState, name: string): Buffer | null {
  const keys = node.provedKeys();
  if (name === keys?.identity) return keys.preSharedKey;
  return node.member?.tokenKey(name) ?? null;
}

async function serveEnrolment(
  node: CoreState,
  forming: () => Forming,
  method: string,
  params: Record<string, unknown>,
  { remoteAddress, tokenId }: { readonly remoteAddress: string; readonly tokenId: string | null },
): Promise<unknown> {
  // A removed node must refuse, because the caller would otherwise mistake this node for a member.
  if (node.member?.isRemoved) throw new RpcError('notReady', 'This node was removed from its cluster.');
  if (method === 'enrol') {
    if (!node.member) throw new RpcError('notMember', 'This node is not a member yet.');
    return node.member.requests.enrol(params, addressForOthers(remoteAddress), tokenId);
  }
  if (method === updateMethod && node.member) {
    const request = node.member.requests.mayUpdate(params, tokenId);
    if (request === null) return noUpdate;
    const { serveBlank } = await import('../../components/rollout/blank/real-blank.ts');
    return serveBlank(node.config, request);
  }
  if (method === 'introduction' && node.member)
    return { ...node.member.requests.introduce(params, tokenId), caCertificate: node.authorities };
  const result = forming().serve(method, params, remoteAddress);
  if (result === null) throw new RpcError('unknownMethod', `This version does not support "${method}".`);
  return result;
}
