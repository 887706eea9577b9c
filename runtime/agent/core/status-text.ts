/** The line about this node that `systemctl status` shows. */
import type { ClusterStatus } from '../../admin/protocol.ts';
import { monotonicNow } from '../../base/host/time.ts';
import type { MemberNode } from '../member/member-node.ts';

/** While a member's leader and status text stay the same, the text is composed only this often. */
const steadyTextMilliseconds = 10_000;

export class StatusText {
  readonly #send: (text: string) => void;
  #lastText = '';
  /** The leader and the time when the text was last found unchanged. */
  #composed: { readonly leader: string | null; readonly at: number } = { leader: null, at: 0 };

  constructor(send: (text: string) => void) {
    this.#send = send;
  }

  /**
   * Sends the text only if it has changed, because each message to systemd starts a process.
   * @param reason returns why this node is not a member yet
   */
  refresh(member: MemberNode | null, reason: () => string): void {
    const [leader, now] = [member?.leader() ?? null, monotonicNow()];
    const isSteady = leader !== null && leader === this.#composed.leader;
    if (isSteady && now - this.#composed.at < steadyTextMilliseconds) return;
    const text = member === null ? reason() : describe(member.localStatus());
    if (text === this.#lastText) this.#composed = { leader, at: now };
    else this.#send(text);
    this.#lastText = text;
  }
}

function describe({ nodes, leader, self, clusterName }: ClusterStatus): string {
  const online = nodes.filter((node) => node.online).length;
  return `${leader === self.id ? 'leader' : 'member'} of ${clusterName}, ${online} of ${nodes.length} nodes online`;
}
