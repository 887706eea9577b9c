/**
 * The field and label selectors that limit an access review to some of the objects.
 * (pkg/registry/authorization/util/helpers.go) Pure.
 */
import { isSet, listAt, type Reader, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import { type FieldSelector, parseFieldSelector } from '../../api/selectors/field-selector.ts';
import { SelectorError } from '../../api/selectors/label-selector.ts';
import type { FieldError } from '../../api/status.ts';

/**
 * Reads the field selector of a review. Invalid and unsupported requirements are ignored. Ignoring them never
 * grants too much, because the review then asks about more objects.
 */
export function narrowedFields(asked: Reader): FieldSelector {
  const raw = stringAt(asked, 'fieldSelector', 'rawSelector');
  if (raw !== '') return readRaw(raw);
  return listAt(asked, 'fieldSelector', 'requirements').flatMap((requirement) => {
    const [value, ...others] = stringsAt(requirement, 'values');
    const operator = stringAt(requirement, 'operator');
    if (value === undefined || others.length > 0 || (operator !== 'In' && operator !== 'NotIn')) return [];
    return [{ field: stringAt(requirement, 'key'), equal: operator === 'In', value }];
  });
}

/** @param path the path of the attributes in the review, for error messages */
export function checkSelectors(asked: Reader, path: string): readonly FieldError[] {
  return ['fieldSelector', 'labelSelector'].flatMap((field): readonly FieldError[] => {
    if (!isSet(asked, field)) return [];
    const raw = stringAt(asked, field, 'rawSelector');
    const hasRequirements = listAt(asked, field, 'requirements').length > 0;
    if (raw !== '' && hasRequirements) {
      const message = `Invalid value: ${JSON.stringify(raw)}: may not specified at the same time as requirements`;
      return [{ reason: 'FieldValueInvalid', field: `${path}.${field}.rawSelector`, message }];
    }
    if (raw !== '' || hasRequirements) return [];
    const message = `Required value: when ${path}.${field} is specified, requirements or rawSelector is required`;
    return [{ reason: 'FieldValueRequired', field: `${path}.${field}.requirements`, message }];
  });
}

function readRaw(text: string): FieldSelector {
  try {
    return parseFieldSelector(text);
  } catch (error) {
    if (!(error instanceof SelectorError)) throw error;
    return [];
  }
}
