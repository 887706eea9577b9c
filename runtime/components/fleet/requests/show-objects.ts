/** Answers `trivet fleet get` and `describe`. No answer has the values of a Secret. */
import { stringify } from 'yaml';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Event } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import type { Table } from '../../../kubernetes/apiserver/tables/table.ts';
import type { Listed } from '../../../kubernetes/client/api-client.ts';
import { pathOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { maxAnswerCharacters, type Parameters } from '../format/requests.ts';
import { type Api, findTarget, podSelectorOf, type Shown, type Target } from './find-objects.ts';

const tableType = 'application/json;as=Table;g=meta.k8s.io;v=v1';
/** A longer table is cut. */
const maxRows = 2_000;
/** Longer cells are cut, because one of them would widen every row. */
const maxCellCharacters = 1_024;
/** Pages are small, because each object can have a megabyte. */
const pageSize = 50;
const cutNotice = 'The list is cut: narrow it with -n or -l.';

export async function getObjects(api: Api, parameters: Parameters): Promise<Shown> {
  const { output, selector = '' } = parameters;
  const target = { ...(await findTarget(api, parameters)), labelSelector: selector };
  if (output === 'yaml' || output === 'json') {
    const { value, text } = await readObjects(api, target);
    return { text, output: output === 'json' ? `${JSON.stringify(value, null, 2)}\n` : yamlOf(value) };
  }
  const withNamespace = target.namespaced && target.namespace === '';
  const table = await readTable(api, target, { isWide: output === 'wide', withNamespace });
  const place = target.namespace && ` in the namespace ${target.namespace}`;
  return table.output === '' ? { output: '', text: `There are no ${target.resource}${place}.` } : table;
}

export async function describeObject(api: Api, parameters: Parameters): Promise<Shown> {
  const target = await findTarget(api, parameters);
  const { namespace, name, kind } = target;
  if (name === '') throw new Error('Name the object, such as deploy/till.');
  const object = await api.client.get(target);
  const section = async (title: string, of: Listed, isByTime = false) =>
    `\n${title}:\n${((await readTable(api, of, { isByTime })).output || '<none>\n').replace(/^(?=.)/gm, '  ')}`;
  const labelSelector = podSelectorOf(object);
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name}`;
  const parts = [
    yamlOf(presentable(target, object)),
    labelSelector && (await section('Pods', { ...resources.pods, namespace, labelSelector })),
    await section('Events', { ...resources.events, namespace, fieldSelector }, true),
  ];
  return { output: parts.join(''), text: '' };
}

async function readObjects({ client }: Api, target: Target) {
  if (target.name !== '') return { value: presentable(target, await client.get(target)), text: '' };
  const items: unknown[] = [];
  let [next, characters] = ['', 0];
  do {
    const page = await client.list(target, { limit: pageSize, continue: next });
    const shown = page.items.map((item) => presentable(target, item));
    items.push(...shown);
    characters += JSON.stringify(shown).length;
    next = page.continue;
  } while (next !== '' && characters < maxAnswerCharacters);
  return { value: { apiVersion: 'v1', kind: 'List', items }, text: next && cutNotice };
}

/** A Secret also loses the values of its annotations, because `kubectl apply` copies the data there. */
function presentable({ group, resource }: Target, object: ApiObject): unknown {
  const copy = JSON.parse(stringifyJson(object));
  delete copy.metadata.managedFields;
  if (group !== '' || resource !== 'secrets') return copy;
  for (const values of [copy.data, copy.stringData, copy.metadata.annotations])
    for (const key of Object.keys(values ?? {})) values[key] = '(hidden)';
  return copy;
}

function yamlOf(value: unknown): string {
  return stringify(value, { lineWidth: 0 });
}

async function readTable(
  { client, signal }: Api,
  of: Listed,
  { isWide = false, withNamespace = false, isByTime = false } = {},
): Promise<Shown> {
  const { labelSelector = '', fieldSelector = '' } = of;
  const rows: string[][] = [];
  const times = new Map<readonly string[], number>();
  const includeObject = isByTime ? 'Object' : 'Metadata';
  let next = '';
  do {
    const query = { labelSelector, fieldSelector, includeObject, limit: pageSize, continue: next };
    const table = (await client.document(pathOf(of, of), tableType, { query, signal })) as Table;
    const columns = (table.columnDefinitions ?? []).flatMap((column, index) =>
      isWide || column.priority === 0 ? { index, name: column.name } : [],
    );
    if (rows.length === 0) rows.push(['NAMESPACE', ...columns.map(({ name }) => name.toUpperCase())]);
    for (const row of table.rows ?? []) {
      const cells = columns.map(({ index }) => String((row.cells ?? [])[index] ?? '<none>'));
      const object = (row.object ?? {}) as Partial<Event>;
      const all = [object.metadata?.namespace ?? '', ...cells];
      rows.push(all.map((cell) => cell.slice(0, maxCellCharacters).replace(/\s/g, ' ')));
      if (isByTime) times.set(rows.at(-1)!, lastSeen(object));
    }
    next = table.metadata.continue ?? '';
  } while (next !== '' && rows.length <= maxRows);
  rows.sort((one, other) => (times.get(one) ?? 0) - (times.get(other) ?? 0));
  const lines = rows.length > 1 ? align(rows.map((row) => row.slice(withNamespace ? 0 : 1))) : [];
  return { output: lines.map((line) => `${line}\n`).join(''), text: next && cutNotice };
}

/** The API lists events by their names, and a repeated event keeps its name. */
function lastSeen({ series, lastTimestamp, eventTime, metadata }: Partial<Event>): number {
  const times = [series?.lastObservedTime, lastTimestamp, eventTime, metadata?.creationTimestamp];
  return times.map((time) => Date.parse(time ?? '')).find((time) => time > 0) ?? 0;
}

/** Leaves three spaces between columns, as kubectl does. */
function align(rows: readonly (readonly string[])[]): readonly string[] {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('   ')
      .trimEnd(),
  );
}
