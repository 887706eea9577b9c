/** A `StoreCore` on another thread: both ends of the message port between the threads. */
import type { MessagePort } from 'node:worker_threads';
import type { ByteReader, ByteWriter } from '../base/encoding/bytes.ts';
import { messageOf } from '../base/message-of.ts';
import { OutcomeUnknownError } from './commands-in-flight.ts';
import { readLive, readPage, readPageQuery, writeLive, writePage, writePageQuery } from './port-codec.ts';
import { Outbox, type RecordType, receive } from './port-outbox.ts';
import { encodeBody } from './state-machine/command-codec.ts';
import { readResult, writeResult } from './state-machine/result-codec.ts';
import { StoreError, type StoreErrorCode } from './store.ts';
import type { CorePageQuery, LiveChanges, StoreCore } from './store-core.ts';

/** Methods that are called rarely. Their arguments and results are sent as objects, not as bytes. */
type Method = Exclude<keyof StoreCore, 'listen' | 'execute' | 'executeEncoded' | 'page'>;

type ToCore =
  | {
      readonly type: 'call';
      readonly id: number;
      readonly method: Method;
      readonly values: readonly unknown[];
    }
  | { readonly type: 'listen'; readonly id: number; readonly previous: boolean }
  | { readonly type: 'stop'; readonly id: number };

type FromCore =
  | { readonly type: 'result'; readonly id: number; readonly result: unknown }
  | {
      readonly type: 'error';
      readonly id: number;
      readonly code: StoreErrorCode;
      readonly message: string;
      readonly revision: number | undefined;
      /** Whether the error is an `OutcomeUnknownError`. */
      readonly isOutcomeUnknown: boolean;
    };

/**
 * Serves the port on the core's thread. `find` returns the core, or throws `StoreError` while there is none.
 */
export function serveCore(port: MessagePort, find: () => StoreCore): void {
  const outbox = new Outbox<FromCore>(port);
  const streams = new Map<number, () => void>();
  const fail = (id: number, error: unknown): void => {
    const { code, message, revision } = asStoreError(error);
    const isOutcomeUnknown = error instanceof OutcomeUnknownError;
    outbox.send({ type: 'error', id, code, message, revision, isOutcomeUnknown });
  };
  const listen = ({ id, previous }: Extract<ToCore, { type: 'listen' }>): void => {
    try {
      const hear = (live: LiveChanges): void =>
        outbox.sendRecord('live', id, (writer) => writeLive(writer, live));
      streams.set(id, find().listen(previous, hear));
    } catch (error) {
      fail(id, error);
    }
  };
  const onRecord = (type: RecordType, id: number, reader: ByteReader): void => {
    const served = type === 'page' ? servePage(id, readPageQuery(reader)) : execute(id, reader.bytes());
    served.catch((error: unknown) => fail(id, error));
  };
  const execute = async (id: number, body: Uint8Array): Promise<void> => {
    const result = await find().executeEncoded(body);
    outbox.sendRecord('execution', id, (writer) => writeResult(writer, result));
  };
  const servePage = async (id: number, query: CorePageQuery): Promise<void> => {
    const page = await find().page(query);
    outbox.sendRecord('page', id, (writer) => writePage(writer, page));
  };
  const onMessage = (message: ToCore): void => {
    switch (message.type) {
      case 'call':
        call(find, message).then(
          (result) => outbox.send({ type: 'result', id: message.id, result }),
          (error: unknown) => fail(message.id, error),
        );
        break;
      case 'listen':
        listen(message);
        break;
      case 'stop':
        streams.get(message.id)?.();
        streams.delete(message.id);
        break;
    }
  };
  receive(port, { onMessage, onRecord });
}

async function call(
  find: () => StoreCore,
  { method, values }: Extract<ToCore, { type: 'call' }>,
): Promise<unknown> {
  const core = find();
  return (core[method] as (...values: unknown[]) => Promise<unknown>).apply(core, [...values]);
}

function asStoreError(error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  return new StoreError('unavailable', messageOf(error));
}

interface Waiting {
  readonly resolve: (result: never) => void;
  readonly reject: (error: StoreError) => void;
}

/** The core as seen from the other thread. */
export class RemoteCore implements StoreCore {
  readonly #outbox: Outbox<ToCore>;
  readonly #waiting = new Map<number, Waiting>();
  readonly #listeners = new Map<number, (live: LiveChanges) => void>();
  #lastId = 0;

  constructor(port: MessagePort) {
    this.#outbox = new Outbox(port);
    receive<FromCore>(port, {
      onMessage: (message) => this.#hear(message),
      onRecord: (type, id, reader) => this.#hearRecord(type, id, reader),
    });
  }

  execute: StoreCore['execute'] = (body) => this.executeEncoded(encodeBody(body));
  executeEncoded: StoreCore['executeEncoded'] = (body) =>
    this.#ask('execution', (writer) => writer.bytes(body));
  page: StoreCore['page'] = (query) => this.#ask('page', (writer) => writePageQuery(writer, query));
  changes: StoreCore['changes'] = (from, previous, range) => this.#call('changes', from, previous, range);
  revision: StoreCore['revision'] = (query) => this.#call('revision', query);
  keepLeaseAlive: StoreCore['keepLeaseAlive'] = (id) => this.#call('keepLeaseAlive', id);
  lease: StoreCore['lease'] = (id, withKeys) => this.#call('lease', id, withKeys);
  leases: StoreCore['leases'] = () => this.#call('leases');
  status: StoreCore['status'] = () => this.#call('status');
  disarm: StoreCore['disarm'] = (alarm) => this.#call('disarm', alarm);
  defragment: StoreCore['defragment'] = () => this.#call('defragment');
  hash: StoreCore['hash'] = (revision) => this.#call('hash', revision);
  openSnapshot: StoreCore['openSnapshot'] = () => this.#call('openSnapshot');
  snapshotPiece: StoreCore['snapshotPiece'] = (id, offset) => this.#call('snapshotPiece', id, offset);
  closeSnapshot: StoreCore['closeSnapshot'] = (id) => this.#call('closeSnapshot', id);

  listen(previous: boolean, listener: (live: LiveChanges) => void): () => void {
    const id = this.#nextId();
    this.#listeners.set(id, listener);
    this.#outbox.send({ type: 'listen', id, previous });
    return () => {
      this.#listeners.delete(id);
      this.#outbox.send({ type: 'stop', id });
    };
  }

  #call<Result>(method: Method, ...values: unknown[]): Promise<Result> {
    const id = this.#nextId();
    return new Promise<Result>((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#outbox.send({ type: 'call', id, method, values });
    });
  }

  #ask<Result>(type: RecordType, write: (writer: ByteWriter) => void): Promise<Result> {
    const id = this.#nextId();
    return new Promise<Result>((resolve, reject) => {
      this.#outbox.sendRecord(type, id, write);
      // If the core has no other request, it can begin while this thread finishes its turn.
      if (this.#waiting.size === 0) this.#outbox.flush();
      this.#waiting.set(id, { resolve, reject });
    });
  }

  #nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  #hearRecord(type: RecordType, id: number, reader: ByteReader): void {
    // Read the record even if nobody waits for it, so that the reader advances to the next record.
    if (type === 'live') {
      const live = readLive(reader);
      this.#listeners.get(id)?.(live);
      return;
    }
    const result = type === 'page' ? readPage(reader) : readResult(reader);
    this.#take(id)?.resolve(result as never);
  }

  #hear(message: FromCore): void {
    switch (message.type) {
      case 'result':
        this.#take(message.id)?.resolve(message.result as never);
        break;
      case 'error':
        this.#take(message.id)?.reject(
          message.isOutcomeUnknown
            ? new OutcomeUnknownError(message.message)
            : new StoreError(message.code, message.message, message.revision),
        );
        break;
    }
  }

  #take(id: number): Waiting | undefined {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    return waiting;
  }
}
