/** Sends the calls between nodes, and validates their answers. Each component has its table in `calls.ts`. */
import * as z from 'zod';
import { MethodTable, type ParamsOf, type ResultOf, type Row, typed } from '../../admin/methods.ts';
import type { Stream } from '../../kubernetes/apiserver/http/exchange.ts';
import { callNode, type Services, streamFromNode } from './node-calls.ts';

/** Accepts everything, so that a later version can add a result. */
export const noResult = z.unknown();
/** The answer is bytes, and not JSON. */
export const byteStream = typed<Stream>();

type Rows = Readonly<Record<string, Pick<Row, 'params'> & { result: z.ZodType | typeof byteStream }>>;
type NamesWith<All extends Rows, Result> = {
  [Name in keyof All]: All[Name]['result'] extends Result ? Name : never;
}[keyof All] &
  string;

/** The names of a table's calls that answer with JSON. */
export type CallName<Table extends { rows: Rows }> = NamesWith<Table['rows'], z.ZodType>;
export type CallParams<Table extends { rows: Rows }, Name extends keyof Table['rows']> = ParamsOf<
  Table['rows'][Name]
>;
export type CallResult<Table extends { rows: Rows }, Name extends keyof Table['rows']> = ResultOf<
  Table['rows'][Name]
>;

/** Its handlers get a signal that aborts when the caller has left. */
export class CallTable<const All extends Rows> extends MethodTable<All, AbortSignal> {
  /**
   * Rejects like `callNode`, and if the answer is invalid. A valid answer is returned unchanged, because the
   * caller may store it: the manifest of a backup must keep the fields of later versions.
   */
  async send<Name extends NamesWith<All, z.ZodType>>(
    services: Services,
    node: string,
    name: Name,
    params: ParamsOf<All[Name]>,
    signal: AbortSignal,
  ): Promise<ResultOf<All[Name]>> {
    const answer = await callNode(services, node, name, params, signal);
    const issue = (this.rows[name]!.result as z.ZodType).safeParse(answer).error?.issues[0];
    if (issue === undefined) return answer as ResultOf<All[Name]>;
    const field = ['result', ...issue.path].join('.');
    throw new Error(
      `${node} has sent an invalid answer to ${name} (${field}: ${issue.message}). Update all machines to the same version.`,
    );
  }

  stream<Name extends Exclude<keyof All & string, NamesWith<All, z.ZodType>>>(
    services: Services,
    node: string,
    name: Name,
    params: ParamsOf<All[Name]>,
    signal: AbortSignal,
  ): AsyncGenerator<Buffer> {
    return streamFromNode(services, node, name, params, signal);
  }
}
