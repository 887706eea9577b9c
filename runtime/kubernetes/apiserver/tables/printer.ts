/**
 * Defines how the objects of a resource become rows of a table. The printers are in `printers/`, where each
 * column is defined together with its cell.
 */
import { stringAt } from '../../api/objects/read-path.ts';
import { ageOf } from './human-duration.ts';

/** Null if the object has no such value. */
export type Cell = string | number | boolean | null;

export interface ColumnDefinition {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  /** `name` for the column that identifies the object, else ''. */
  readonly format: string;
  readonly description: string;
  /** Columns with a priority above 0 are shown only in wide tables. */
  readonly priority: number;
}

export interface RowCondition {
  readonly type: 'Completed';
  readonly status: 'True';
  readonly reason: string;
  readonly message: string;
}

export interface Printer {
  readonly columns: readonly ColumnDefinition[];
  /**
   * Returns one cell for each column.
   * @param nowMilliseconds milliseconds since 1970
   */
  readonly cells: (object: unknown, nowMilliseconds: number) => readonly Cell[];
  /** Conditions that clients can use without parsing the cells, such as `Completed`. */
  readonly conditions?: (object: unknown) => readonly RowCondition[];
  /** Compares two objects to sort the rows. Without it, the rows have the order of the objects. */
  readonly compare?: (a: unknown, b: unknown) => number;
}

/** The keys have the form `GROUP/RESOURCE`. */
export type Printers = Readonly<Record<string, Printer>>;

export interface Column {
  readonly definition: ColumnDefinition;
  readonly cell: (object: unknown, nowMilliseconds: number) => Cell;
}

type ColumnExtras = Partial<Omit<ColumnDefinition, 'name'>>;

export function printer(columns: readonly Column[]): Printer {
  return {
    columns: columns.map(({ definition }) => definition),
    cells: (object, nowMilliseconds) => columns.map(({ cell }) => cell(object, nowMilliseconds)),
  };
}

export function column(name: string, cell: Column['cell'], extras: ColumnExtras = {}): Column {
  return { definition: defineColumn(name, extras), cell };
}

/** A column that is shown only in wide tables. */
export function wide(name: string, cell: Column['cell'], extras: ColumnExtras = {}): Column {
  return column(name, cell, { priority: 1, ...extras });
}

export function defineColumn(name: string, extras: ColumnExtras = {}): ColumnDefinition {
  return { name, type: 'string', format: '', description: '', priority: 0, ...extras };
}

/** A column whose cell is the string at a path, or else `otherwise`. */
export function text(name: string, path: string, otherwise = ''): Column {
  return column(name, (object) => stringAt(object, ...path.split('.')) || otherwise);
}

const nameDescription =
  'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names';
const creationDescription =
  'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.\n\nPopulated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata';

export const name = column('Name', nameOf, { format: 'name', description: nameDescription });

export const age = column('Age', creationAge, { description: creationDescription });

/** For resources without columns of their own. */
export const defaultPrinter = printer([
  name,
  column('Created At', (object) => stringAt(object, 'metadata', 'creationTimestamp'), {
    type: 'date',
    description: creationDescription,
  }),
]);

export function nameOf(object: unknown): string {
  return stringAt(object, 'metadata', 'name');
}

export function creationAge(object: unknown, nowMilliseconds: number): string {
  return ageOf(stringAt(object, 'metadata', 'creationTimestamp'), nowMilliseconds);
}
