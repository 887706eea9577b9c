/** A small JSON file that survives power cuts. It is written only when its value changes. */
import type * as z from 'zod';
import { readFileSync } from '../host/files.ts';
import { writeFileDurablySoon } from './durable.ts';

export class RecordFile<Value> {
  readonly #file: string;
  #value: Value | null = null;
  #writtenText = '';
  #writing: Promise<void> = Promise.resolve();

  constructor(file: string, schema: z.ZodType<Value>) {
    this.#file = file;
    try {
      this.#value = schema.parse(JSON.parse(readFileSync(file, 'utf8')));
      this.#writtenText = JSON.stringify(this.#value);
    } catch {
      // A damaged file counts as missing.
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
      const text = JSON.stringify(this.#value);
      if (text !== this.#writtenText) await writeFileDurablySoon(this.#file, text);
      this.#writtenText = text;
    };
    this.#writing = this.#writing.then(flush, flush);
    return this.#writing;
  }
}
