/**
 * Real SQLite in memory, with its content in a file of the simulated disk. As with a write-ahead log, commits
 * survive the end of the program, but only a checkpoint protects them from a power cut.
 */
import Sqlite from 'better-sqlite3';
import type { Inode } from '../world/disk.ts';
import { OpenFile } from '../world/open-file.ts';
import { current } from '../world/world.ts';
import { writeFileSync } from './files.ts';

const writers = new WeakMap<Inode, Database>();

export class Database extends Sqlite {
  readonly #program = current();
  readonly #inode: Inode;
  readonly #release = (): void => void this.close();

  constructor(file: string, { readonly = false, fileMustExist = false }: Sqlite.Options = {}) {
    const { inode } = new OpenFile(file, fileMustExist ? 'r' : 'a');
    writers.get(inode)?.save();
    super(inode.size === 0 ? ':memory:' : inode.read());
    this.#inode = inode;
    if (!readonly && !writers.has(inode)) writers.set(inode, this);
    this.#program.onEnd.add(this.#release);
  }

  /** Writes the content to the file, unless a transaction is open. */
  save(): void {
    if (!this.inTransaction) this.#program.computer.disk.replace(this.#inode, this.serialize());
  }

  override pragma(source: string, options?: Sqlite.PragmaOptions): unknown {
    if (!/^wal_checkpoint\((?!NOOP)/.test(source)) return super.pragma(source, options);
    const writer = writers.get(this.#inode);
    if (writer === this) this.save();
    this.#program.computer.disk.sync(this.#inode);
    return [{ busy: Number(writer?.inTransaction === true), log: 0, checkpointed: 0 }];
  }

  override prepare(source: string): never {
    const copying = { run: (file: string) => writeFileSync(file, this.serialize()) };
    return (source === 'VACUUM INTO ?' ? copying : super.prepare(source)) as never;
  }

  override close(): this {
    this.#program.onEnd.delete(this.#release);
    if (writers.get(this.#inode) === this) {
      if (this.inTransaction) this.exec('ROLLBACK');
      this.save();
      // SQLite makes a checkpoint when a program closes its last connection.
      if (this.#program.isAlive) this.#program.computer.disk.sync(this.#inode);
      writers.delete(this.#inode);
    }
    return super.close();
  }
}
