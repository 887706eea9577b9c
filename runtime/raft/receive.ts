/**
 * Checks that apply to every message before its own handler runs: the rules of the Raft dissertation for
 * terms (section 3.3), for senders outside the configuration, and for vote requests while a live leader is
 * known (4.2.3). A message with a higher term moves the node to that term. Pre-vote requests, granted
 * pre-votes and `timeoutNow` do not raise the term. While a live leader is known, a vote request raises the
 * term only in a leadership transfer.
 */
import { isMember, members } from './configuration.ts';
import { hearsLeader, onTimeoutNow, onVoteRequest, onVoteResponse } from './election.ts';
import { onAppendRequest, onHeartbeat, onInstallSnapshot } from './following.ts';
import { type RaftNode, send } from './node.ts';
import { onReadIndexRequest, onReadIndexResponse } from './reads.ts';
import { onAppendResponse, onHeartbeatResponse } from './replication.ts';
import { becomeFollower } from './roles.ts';
import type { AppendRequest, Heartbeat, InstallSnapshot, Message } from './types.ts';
import { NO_INDEX, NO_TERM } from './units.ts';

/** A node outside our configuration may announce a newer term, but only up to this far above our own. */
const MOST_TERMS_A_STRANGER_ADDS = 1_000_000;

type FromLeader = AppendRequest | Heartbeat | InstallSnapshot;

export function receive(node: RaftNode, message: Message): void {
  if (isStranger(node, message) && !mayStrangerSay(node, message)) return;
  if (message.term > node.term) {
    if (message.type === 'voteRequest' && !message.transfer && hearsLeader(node)) return;
    if (message.type === 'timeoutNow') return;
    if (raisesTerm(message)) becomeFollower(node, message.term, null);
  } else if (message.term < node.term) {
    answerLate(node, message);
    return;
  }
  dispatch(node, message);
}

function dispatch(node: RaftNode, message: Message): void {
  switch (message.type) {
    case 'voteRequest':
      onVoteRequest(node, message);
      break;
    case 'voteResponse':
      onVoteResponse(node, message);
      break;
    case 'appendRequest':
      if (follow(node, message)) onAppendRequest(node, message);
      break;
    case 'heartbeat':
      if (follow(node, message)) onHeartbeat(node, message);
      break;
    case 'installSnapshot':
      if (follow(node, message)) onInstallSnapshot(node, message);
      break;
    case 'appendResponse':
      onAppendResponse(node, message);
      break;
    case 'heartbeatResponse':
      onHeartbeatResponse(node, message);
      break;
    case 'readIndexRequest':
      onReadIndexRequest(node, message);
      break;
    case 'readIndexResponse':
      onReadIndexResponse(node, message);
      break;
    case 'timeoutNow':
      onTimeoutNow(node, message);
  }
}

/**
 * Accepts the sender as the leader of this term. Returns false if the term already has another leader,
 * because the sender must then be faulty.
 */
function follow(node: RaftNode, message: FromLeader): boolean {
  if (node.role === 'leader' || (node.leader !== null && node.leader !== message.from)) return false;
  if (node.leader === null) becomeFollower(node, node.term, message.from);
  node.electionElapsed = 0;
  return true;
}

/**
 * Handles a message from an earlier term. Late responses and `timeoutNow` are dropped. Other late requests
 * get a response with the current term. Without this response, an old leader might never learn of the higher
 * term, because a node without a leader sends only pre-vote requests, which a leader ignores.
 */
function answerLate(node: RaftNode, message: Message): void {
  const { from } = message;
  const { term } = node;
  switch (message.type) {
    case 'voteRequest':
      send(node, from, { type: 'voteResponse', term, preVote: message.preVote, granted: false });
      break;
    case 'appendRequest':
    case 'heartbeat':
    case 'installSnapshot': {
      const { session } = message;
      const hints = { index: NO_INDEX, hintIndex: NO_INDEX, hintTerm: NO_TERM };
      send(node, from, { type: 'appendResponse', term, session, accepted: false, ...hints });
      break;
    }
    case 'readIndexRequest':
      send(node, from, { type: 'readIndexResponse', term, context: message.context, index: null });
      break;
    default:
      break;
  }
}

function raisesTerm(message: Message): boolean {
  switch (message.type) {
    case 'voteRequest':
      return !message.preVote;
    case 'voteResponse':
      // A granted pre-vote repeats the term of our request, which we have not entered yet.
      return !(message.preVote && message.granted);
    default:
      return true;
  }
}

/**
 * Whether the sender is outside our configuration, and is not our leader. A node without a configuration
 * accepts any sender: it is about to join, and must follow the leader that added it.
 */
function isStranger(node: RaftNode, message: Message): boolean {
  const { configuration } = node.log;
  if (message.from === node.leader || members(configuration).length === 0) return false;
  return !isMember(configuration, message.from);
}

/**
 * Whether to handle this message from a node outside our configuration. Messages from a leader are accepted,
 * because our log may lack the entry that added that leader. The sender may also ask for votes and reads. Its
 * responses are ignored, because we have sent it no requests. Its `timeoutNow` is ignored, too.
 */
function mayStrangerSay(node: RaftNode, message: Message): boolean {
  switch (message.type) {
    case 'voteRequest':
    case 'appendRequest':
    case 'heartbeat':
    case 'installSnapshot':
      return message.term <= node.term + MOST_TERMS_A_STRANGER_ADDS;
    case 'readIndexRequest':
      return message.term <= node.term;
    default:
      return false;
  }
}
