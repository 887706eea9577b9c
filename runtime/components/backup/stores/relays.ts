/** Passes requests for a repository's files to the `trivet backup` that writes them into its file. */
import { EventEmitter, once } from 'node:events';
import type { AdminCall } from '../../../admin/server.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import type { FileAnswer, FileRequest } from '../../../cluster/backup/repository.ts';

/** A client that stays silent for this long is given up, because it would block all other backups. */
const limitMilliseconds = 300_000;

export class Relays {
  readonly #clients = new Map<string, AdminCall>();
  readonly #answers = new EventEmitter().setMaxListeners(0);

  /** Returns the root, which works until the client disconnects. */
  open(call: AdminCall): string {
    const root = `relay/${randomUUID()}`;
    this.#clients.set(root, call);
    call.signal.addEventListener('abort', () => this.#clients.delete(root));
    return root;
  }

  async ask(root: string, request: FileRequest): Promise<FileAnswer> {
    const gone = 'The command "trivet backup" has stopped answering.';
    const client = this.#clients.get(root);
    if (client === undefined) throw new Error(gone);
    const id = randomUUID();
    const late = setTimeout(() => this.#answers.emit(id), limitMilliseconds);
    const answered = once(this.#answers, id, { signal: client.signal }).catch(() => []);
    client.emit({ id, request });
    const [answer] = await answered;
    clearTimeout(late);
    if (answer !== undefined) return answer;
    this.#clients.delete(root);
    throw new Error(gone);
  }

  answer(id: string, answer: unknown): void {
    this.#answers.emit(id, answer);
  }
}
