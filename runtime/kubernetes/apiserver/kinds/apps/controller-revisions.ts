/** Controller revisions. (pkg/apis/apps, pkg/registry/apps/controllerrevision) Pure. */
import type { ControllerRevision } from '../../../api/schemas/generated/types/api-apps-v1.ts';
import { required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkNotNegative, checkUnchanged, when } from '../meta/field-checks.ts';

export const controllerRevisions = kindStrategy<ControllerRevision>({
  check: ({ data, revision }) => [
    ...when(data === undefined || data === null, required('data', 'data is mandatory')),
    ...checkNotNegative(revision, 'revision'),
  ],
  checkUpdate: (next, old) => checkUnchanged(next.data, old.data, 'data'),
});
