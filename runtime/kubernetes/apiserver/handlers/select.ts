/** Lists the objects that match a namespace and selectors, completely or in pages. */
import { recentResults } from '../../../base/recent-results.ts';
import type { ValueHint } from '../../../datastore/value-hint.ts';
import { decodeFromStore } from '../../api/objects/object-bytes.ts';
import { jsonOfWord, labelsTextOf, mayContain, unicodeEscape } from '../../api/objects/search-stored.ts';
import { type FieldSelector, parseFieldSelector, requiredValue } from '../../api/selectors/field-selector.ts';
import {
  type LabelSelector,
  matchesLabels,
  parseLabelSelector,
  SelectorError,
} from '../../api/selectors/label-selector.ts';
import { ApiError } from '../../api/status.ts';
import { checkFields, hasFields } from '../fields/select-fields.ts';
import { continueAfter, decodeContinue } from '../storage/continue-token.ts';
import type { ListPlan } from '../storage/list-plan.ts';
import type { StoredList, StoredObject } from '../storage/object-store.ts';
import type { Selects } from '../storage/watch-events.ts';
import type { ApiRequest } from './api-request.ts';
import type { ServedKind } from './served-kind.ts';

export interface Selection {
  readonly labels: LabelSelector;
  readonly fields: FieldSelector;
}

/**
 * A request that was authorized for one name selects only that object.
 * @throws ApiError (400)
 */
export function readSelection(
  { fieldRules }: Pick<ServedKind, 'fieldRules'>,
  { query, info: { name } }: Pick<ApiRequest, 'query' | 'info'>,
): Selection {
  const fields = parsed(() => parseFieldSelector(query.get('fieldSelector') ?? ''));
  checkFields(fieldRules, fields);
  const labels = parsed(() => parseLabelSelector(query.get('labelSelector') ?? ''));
  if (name === '' || requiredValue(fields, 'metadata.name') === name) return { labels, fields };
  if (fields.length > 0)
    throw new ApiError('BadRequest', "fieldSelector metadata.name doesn't match requested name");
  return { labels, fields: [{ field: 'metadata.name', equal: true, value: name }] };
}

function parsed<Selector>(parse: () => Selector): Selector {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof SelectorError)) throw error;
    throw new ApiError('BadRequest', error.message);
  }
}

/**
 * If the client sets a limit, the store is read in steps of at most this many objects until the client's
 * page is full.
 */
const pageLength = 500;

/**
 * Lists the selected objects. With a limit, reads until that many are found.
 * @param below the namespace and a slash, or ''
 */
export async function listSelected(
  kind: ServedKind,
  below: string,
  plan: ListPlan,
  selection: Selection,
): Promise<StoredList> {
  const selects = selectsOf(kind, selection);
  if (selects === null) return await kind.objects.list(below, plan);
  const hint = hintOf(selection);
  const items: StoredObject[] = [];
  let next: ListPlan = plan;
  let length = Math.min(plan.limit, pageLength);
  for (;;) {
    const page = await kind.objects.list(below, { ...next, limit: length }, hint);
    // The number of remaining matches is unknown, because counting them would mean reading all remaining
    // objects.
    const list = { ...page, items, remaining: null };
    for (const item of page.items) {
      if (!selects(item.bytes)) continue;
      items.push(item);
      if (items.length !== plan.limit) continue;
      const isLast = page.continue === '' && item === page.items.at(-1);
      return isLast ? list : { ...list, continue: continueAfter(item.place, below, page.revision) };
    }
    if (page.continue === '') return list;
    next = { kind: 'continue', limit: plan.limit, ...decodeContinue(page.continue) };
    // Read more at a time if few objects match.
    length = Math.min(2 * length, pageLength);
  }
}

/** `selectsOf` caches its result for up to this many sets of labels. Above that, the cache is cleared. */
const maxKnownLabels = 64;

/** Returns a function that tells whether an object is selected. Null if every object is selected. */
export function selectsOf(
  { fieldRules }: Pick<ServedKind, 'fieldRules'>,
  { labels, fields }: Selection,
): Selects | null {
  if (labels.length === 0 && fields.length === 0) return null;
  // Objects of one application have the same labels, so most sets are parsed only once.
  const hasLabels = recentResults(maxKnownLabels, (text: string) => matchesLabels(labels, JSON.parse(text)));
  const words = wordsOf(fields);
  return (bytes) => {
    for (const word of words) if (!mayContain(bytes, word)) return false;
    const text = labels.length === 0 ? '{}' : labelsTextOf(bytes);
    if (text !== null && !hasLabels(text)) return false;
    if (text !== null && fields.length === 0) return true;
    const object = decodeFromStore(bytes, 0);
    return matchesLabels(labels, object.metadata.labels ?? {}) && hasFields(fieldRules, fields, object);
  };
}

/** Returns the strings that every selected object contains. Undefined if none is known. */
function hintOf({ labels, fields }: Selection): ValueHint | undefined {
  // JSON escapes none of the characters that a label's value may have.
  const values = labels.flatMap(({ operator, values }) =>
    operator === 'in' && values.length === 1 && values[0] !== '' ? Buffer.from(`"${values[0]}"`) : [],
  );
  const required = [...values, ...wordsOf(fields)].slice(0, maxHintedWords);
  return required.length === 0 ? undefined : { required, unless: [unicodeEscape] };
}

/** A hint has at most this many strings, because the datastore's thread must not search for long. */
const maxHintedWords = 4;

function wordsOf(fields: FieldSelector): readonly Buffer[] {
  return fields.flatMap(({ equal, value }) => (equal ? (jsonOfWord(value) ?? []) : []));
}
