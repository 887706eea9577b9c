/** Finds the claims that a release gives to a new program, or to a program with a new key. Pure. */

import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, objectAt, textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { PersistentVolumeClaim } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { optOutAdvice, wantsSnapshots } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { podSpecOf, writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { referencesOf, titleOf } from '../objects/references.ts';
import { subjectOf } from '../objects/workloads.ts';
import { hashOf } from '../plan/job-runs.ts';
import { isTask } from '../plan/plan-hook.ts';
import { claimsIn } from '../prepare/listed-claims.ts';
import { addedKeys } from '../rollback/added-keys.ts';
import { changedKeys } from '../rollback/changed-keys.ts';
import type { Handover } from './record.ts';

const scriptName = /\.(sh|bash|py|[cm]?js|ts|php|rb|pl|lua|sql|jar)$/;

/**
 * A handover with an empty `lack` is worth a copy.
 * @param claims all claims of the site
 */
export function planHandovers(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
  claims: readonly ObjectLike<PersistentVolumeClaim>[],
): readonly Handover[] {
  const [earlier, later] = [writersIn(before), writersIn(after)];
  const rekeyed = new Set([
    ...changedKeys(before, after).flatMap(({ users }) => users),
    ...addedKeys(before, after).map(({ user }) => user),
  ]);
  return claims.flatMap((object): Handover[] => {
    const claim = keyOf(object);
    const programs = earlier.filter(({ writes }) => writes(claim)).map(({ program }) => program);
    if (programs.length === 0 || !object.spec?.volumeName) return [];
    const writers = later.filter(({ writes }) => writes(claim));
    const isNew = ({ program }: Writer): boolean => !programs.includes(program);
    const changed = writers.filter((one) => isNew(one) || rekeyed.has(one.subject));
    if (changed.length === 0) return [];
    return [
      {
        claim,
        cause: changed.some(isNew) ? 'program' : 'key',
        writers: changed.map(({ subject }) => subject),
        copy: null,
        lack: wantsSnapshots(object)
          ? explainUseless(writers, changed)
          : `Somebody chose to ${optOutAdvice}.`,
        done: null,
        hasRun: false,
        servedBy: null,
      },
    ];
  });
}

type Writer = ReturnType<typeof writersIn>[number];

function writersIn(objects: readonly ApiObject[]) {
  const byTitle = new Map(objects.map((one) => [titleOf(one), one]));
  return objects
    .filter((one) => writtenClaims(one).length > 0)
    .map((object) => ({
      object,
      subject: subjectOf(object),
      writes: claimsIn([object], writtenClaims),
      program: programOf(object, byTitle),
    }));
}

/** A copy can come back only if nobody else writes meanwhile. Only a task makes the others stop. */
function explainUseless(writers: readonly Writer[], changed: readonly Writer[]): string {
  if (changed.some(({ object }) => isTask(object))) return '';
  if (changed.every(({ object }) => object.kind === 'CronJob')) return 'Only a CronJob gets a new program.';
  const other = writers.find(
    (one) => !changed.includes(one) && !isTask(one.object) && one.object.kind !== 'CronJob',
  );
  return other ? `${other.subject} goes on writing to it.` : '';
}

/** Images and commands make a program, and so do the scripts among its files. Its settings do not. */
function programOf(workload: ApiObject, byTitle: ReadonlyMap<string, ApiObject>): string {
  const spec = podSpecOf(workload);
  const containers = [...listAt(spec, 'initContainers'), ...listAt(spec, 'containers')].map((one) => {
    const { image, command, args } = objectAt(one);
    return [image, command, args];
  });
  const images = listAt(spec, 'volumes').flatMap((one) => objectAt(one, 'image').reference ?? []);
  const scripts = [...new Set(referencesOf(workload).map(({ title }) => title))]
    .flatMap((title) => textEntriesAt(byTitle.get(title), 'data'))
    .filter(([name, text]) => scriptName.test(name) || text.startsWith('#!'))
    .map(([, text]) => text);
  return hashOf(JSON.stringify([containers, images, scripts.sort()]));
}
