/**
 * A table describes each method in one row, and validates requests before their handlers get them. It serves
 * operators, the requests between members, and the calls between nodes. The caller may run another version,
 * so a new field must be optional, and no schema is strict.
 */
import type * as z from 'zod';
import type { UncheckedParams } from './protocol.ts';
import { type AdminCall, AdminRefusal } from './server.ts';

export interface Row {
  /** Default: none. */
  readonly params?: Schema;
  /** A schema if the caller validates the answer. Default: `Empty`. */
  readonly result?: Schema | Typed<unknown>;
  /** The items that the handler emits before its result. */
  readonly event?: Typed<unknown>;
  /** The least role of an operator. Default: `full`. */
  readonly role?: ByRequest<Role>;
  /** Whether limited operators get the answer without the credentials in its URLs. */
  readonly isRedacted?: boolean;
  /** The parameters in the audit log. Name those that identify what is changed, and never a secret. */
  readonly audited?: readonly string[];
  /** Whether it is audited only if it is forbidden, because one command sends it many times. */
  readonly isRepeated?: ByRequest<boolean>;
  /** Whether the agent sets the parameter `by` to the key of the operator who asks. */
  readonly namesCaller?: boolean;
  /** Whether a component answers it even before the API has started, which may need a quorum. */
  readonly isEarly?: boolean;
}

type Role = 'read' | 'backup' | 'full';
/** A function gets the parameters before they are validated. */
type ByRequest<Value> = Value | ((params: UncheckedParams) => Value);
/** A function is called at the first request, because schemas need much memory. */
type Schema = z.ZodType | (() => z.ZodType);
export type Rows = Readonly<Record<string, Row>>;

/** The parameters of a method that takes none, or a result without content. */
export type Empty = Record<string, never>;

export interface Typed<Value> {
  readonly type?: [Value];
}

/** Gives a result or an event its type, without a check at run time. */
export function typed<Value>(): Typed<Value> {
  return {};
}

/** The role for a method whose other actions change something. */
export function readToList({ action }: UncheckedParams): Role {
  return action === 'list' || action === 'status' ? 'read' : 'full';
}

type Built<Given> = Given extends () => infer Result ? Result : Given;
type TypeOf<Given> = Given extends z.ZodType
  ? z.input<Given>
  : Given extends Typed<infer Value>
    ? Value
    : never;

export type ParamsOf<One> = One extends { params: infer Given } ? z.input<Built<Given>> : Empty;
type ValidParamsOf<One> = One extends { params: infer Given } ? z.output<Built<Given>> : Empty;
export type ResultOf<One> = One extends { result: infer Given } ? TypeOf<Built<Given>> : Empty;

type Handlers<All, Call> = {
  readonly [Name in keyof All]: (
    params: ValidParamsOf<All[Name]>,
    call: NoInfer<Call>,
  ) => ResultOf<All[Name]> | Promise<ResultOf<All[Name]>>;
};

/** Handlers that take any parameters, by the names of their methods. */
export type Served<Call = AdminCall> = Readonly<
  Record<string, (params: unknown, call: Call) => Promise<unknown>>
>;

/** `Context` is the second argument of its handlers. */
export class MethodTable<const All extends Rows, Context = AdminCall> {
  readonly rows: All;

  constructor(rows: All) {
    this.rows = rows;
  }

  row(method: string): Row | undefined {
    // The client chooses the name, which could be `constructor`.
    return Object.hasOwn(this.rows, method) ? this.rows[method] : undefined;
  }

  /** Throws an `AdminRefusal` that names each invalid field. */
  parse<Name extends keyof All>(name: Name, params: unknown): ValidParamsOf<All[Name]> {
    const schema = this.rows[name]!.params;
    const { data = {}, error } = schema ? build(schema).safeParse(params) : {};
    if (error === undefined) return data as ValidParamsOf<All[Name]>;
    const problems = error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
    throw new AdminRefusal('invalid', problems.join('; '));
  }

  /** An invalid request never reaches its handler. */
  serve<Call = Context>(handlers: Handlers<All, Call>): Served<NoInfer<Call>> {
    return this.serveSome<Call>(handlers);
  }

  /** Like `serve`, for a table whose methods are answered in several places. */
  serveSome<Call = Context>(handlers: Partial<Handlers<All, Call>>): Served<NoInfer<Call>> {
    const checked =
      <Name extends keyof All>(name: Name) =>
      async (params: unknown, call: Call) =>
        await handlers[name]!(this.parse(name, params), call);
    return Object.fromEntries(Object.keys(handlers).map((name) => [name, checked(name)]));
  }
}

const schemas = new WeakMap<() => z.ZodType, z.ZodType>();

function build(schema: Schema): z.ZodType {
  if (typeof schema !== 'function') return schema;
  if (!schemas.has(schema)) schemas.set(schema, schema());
  return schemas.get(schema)!;
}

/** Returns null if the method is served elsewhere. */
export function dispatch<Call extends Pick<AdminCall, 'method' | 'params'>>(
  served: Served<Call>,
  call: Call,
): Promise<unknown> | null {
  return Object.hasOwn(served, call.method) ? served[call.method]!(call.params, call) : null;
}

/** The types of all administration methods. Each table adds its own with `declare module`. */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be augmented
export interface AdminMethods {}

export type MethodsOf<Table extends { rows: unknown }> = {
  [Name in keyof Table['rows']]: {
    params: ParamsOf<Table['rows'][Name]>;
    valid: ValidParamsOf<Table['rows'][Name]>;
    result: ResultOf<Table['rows'][Name]>;
    event: Table['rows'][Name] extends { event: Typed<infer Event> } ? Event : never;
  };
};

export type AdminMethod = keyof AdminMethods;
export type AdminParams<Method extends AdminMethod> = AdminMethods[Method]['params'];
/** The parameters as a handler gets them. */
export type ValidParams<Method extends AdminMethod> = AdminMethods[Method]['valid'];
export type AdminResult<Method extends AdminMethod> = AdminMethods[Method]['result'];
export type AdminEvent<Method extends AdminMethod> = AdminMethods[Method]['event'];

/** The arguments after a method's name. The parameters can be left out only if none of them is required. */
export type AdminArguments<Method extends AdminMethod, Options> =
  Empty extends AdminParams<Method>
    ? [params?: AdminParams<Method>, options?: Options]
    : [params: AdminParams<Method>, options?: Options];
