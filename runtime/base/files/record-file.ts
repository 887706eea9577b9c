/** A small JSON file that survives power cuts. It is written only when its value changes. */

import { readFileSync } from '../host/files.ts';
import { RecordError, type StoredRecord } from '../records/record.ts';
import { writeFileDurablySoon } from './durable.ts';

export class RecordFile<Value> {
  readonly #file: string;
  readonly #encode: (value: Value) => string;
  /** Set if the file must not be overwritten, as when it has the format of another version. */
  readonly #refusal: RecordError | null = null;
  #value: Value | null = null;
  #writtenText = '';
  #writing: Promise<void> = Promise.resolve();

  constructor(file: string, record: StoredRecord<Value, null>) {
    this.#file = file;
    this.#encode = record.encode;
    try {
      this.#value = record.decode(readFileSync(file, 'utf8'));
      if (this.#value !== null) this.#writtenText = record.encode(this.#value);
    } catch (error) {
      if (error instanceof RecordError) this.#refusal = error;
    }
  }

  /** Null if the file is missing or damaged. */
  get value(): Value | null {
    return this.#value;
  }

  /** Changes `value` at once, and resolves when it is on the disk. After a failure, the next call writes. */
  write(value: Value): Promise<void> {
    this.#value = value;
    const flush = async (): Promise<void> => {
      if (this.#refusal !== null) throw this.#refusal;
      const text = this.#encode(this.#value as Value);
      if (text !== this.#writtenText) await writeFileDurablySoon(this.#file, text);
      this.#writtenText = text;
    };
    this.#writing = this.#writing.then(flush, flush);
    return this.#writing;
  }
}
