/**
 * SQLite in the main thread: reads the rows of the worker, reads JSON, and throws exceptions through SQLite.
 */
import Database from 'better-sqlite3';

/** @param file the database that the worker has made. */
export function tryDatabase(file: string): object {
  const database = new Database(file);
  const read = (sql: string): unknown => database.prepare(sql).pluck().get();
  database.function('refuse', (value: unknown) => {
    throw new RangeError(`refused ${value}`);
  });
  database.aggregate('count_up_to_two', {
    start: 0,
    step: (total: number, _value: unknown) => {
      if (total === 2) throw new TypeError('a third row');
      return total + 1;
    },
  });
  const result = {
    fromWorker: read('SELECT text FROM note'),
    found: read(`SELECT '{"legs": 3}' ->> 'legs'`),
    thrownByFunction: thrown(() => read('SELECT refuse(7)')),
    thrownByAggregate: thrown(() => read('SELECT count_up_to_two(column1) FROM (VALUES (1), (2), (3))')),
    thrownBySqlite: thrown(() => read('SELECT * FROM absent')),
    // The database must still work after the exceptions.
    aggregate: read('SELECT count_up_to_two(1)'),
  };
  database.close();
  return result;
}

function thrown(work: () => unknown): string {
  try {
    work();
    return 'nothing';
  } catch (error) {
    return error instanceof Error ? `${error.name}: ${error.message}` : 'no error';
  }
}
