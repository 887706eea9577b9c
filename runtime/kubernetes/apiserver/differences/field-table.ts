/** The table of all fields. The API's warnings and `docs/differences.md` are made from it. Pure. */
import type { ApiType } from '../../api/schemas/registry.ts';
import { containerFields } from './container-fields.ts';
import { podFields } from './pod-fields.ts';
import { requestFields } from './request-fields.ts';
import { serviceFields } from './service-fields.ts';
import type { SupportTable } from './support.ts';
import { volumeFields } from './volume-fields.ts';

export const fieldTable: SupportTable = {
  ...podFields,
  ...containerFields,
  ...volumeFields,
  ...serviceFields,
  ...requestFields,
};

/** The key of a type in the table. */
export function shortName({ name }: ApiType): string {
  return name.slice(name.lastIndexOf('.') + 1);
}
