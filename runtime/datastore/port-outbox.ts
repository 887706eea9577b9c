/**
 * Sends everything that one turn of the event loop produces to another thread as one message, because sending
 * a message takes longer than handling most requests. Frequent data is encoded as records of bytes. Other
 * data is sent as objects.
 */
import type { MessagePort } from 'node:worker_threads';
import { ByteReader, ByteWriter } from '../base/encoding/bytes.ts';
import { clearImmediate, setImmediate } from '../base/host/time.ts';

const recordTypes = ['execution', 'page', 'live'] as const;
export type RecordType = (typeof recordTypes)[number];

/** If a message has no objects, only the buffer is sent, because that is fastest. */
type Batch<Message> = ArrayBuffer | readonly [objects: readonly Message[], records: ArrayBuffer];

/** The writer's buffer is reused for the next message, unless the last message was larger than this limit. */
const maxKeptBytes = 256 * 1024;

export class Outbox<Message> {
  readonly #port: MessagePort;
  #objects: Message[] = [];
  #records = new ByteWriter();
  #scheduled: NodeJS.Immediate | null = null;

  constructor(port: MessagePort) {
    this.#port = port;
  }

  send(message: Message): void {
    this.#objects.push(message);
    this.#schedule();
  }

  /** If `write` throws, nothing is sent. */
  sendRecord(type: RecordType, id: number, write: (writer: ByteWriter) => void): void {
    const { length } = this.#records;
    try {
      write(this.#records.byte(recordTypes.indexOf(type)).whole(id));
    } catch (error) {
      this.#records.truncate(length);
      throw error;
    }
    this.#schedule();
  }

  #schedule(): void {
    this.#scheduled ??= setImmediate(() => this.flush());
  }

  /** Sends the message now, instead of at the end of this turn. */
  flush(): void {
    if (this.#scheduled === null) return;
    clearImmediate(this.#scheduled);
    this.#scheduled = null;
    const records = this.#records.toArrayBuffer();
    if (records.byteLength > maxKeptBytes) this.#records = new ByteWriter();
    else this.#records.truncate(0);
    const batch: Batch<Message> = this.#objects.length === 0 ? records : [this.#objects, records];
    this.#objects = [];
    this.#port.postMessage(batch, [records]);
  }
}

export interface Inbox<Message> {
  readonly onMessage: (message: Message) => void;
  /** Must read the whole record. */
  readonly onRecord: (type: RecordType, id: number, reader: ByteReader) => void;
}

/** Receives what the other thread's `Outbox` sends. The objects of a message come before its records. */
export function receive<Message>(port: MessagePort, { onMessage, onRecord }: Inbox<Message>): void {
  port.on('message', (batch: Batch<Message>) => {
    const [objects, records] = Array.isArray(batch) ? batch : [[], batch];
    for (const message of objects) onMessage(message);
    const reader = new ByteReader(new Uint8Array(records));
    while (!reader.isAtEnd) onRecord(recordTypes[reader.byte()] as RecordType, reader.whole(), reader);
  });
}
