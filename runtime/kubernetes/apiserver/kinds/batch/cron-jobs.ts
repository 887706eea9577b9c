/** Cron jobs. (pkg/apis/batch, pkg/registry/batch/cronjob) Pure. */
import { checkSchedule } from '../../../../base/formats/cron-schedule.ts';
import type { CronJob, CronJobSpec, JobSpec } from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { warnOfName, warnOfTemplate } from '../apps/templates.ts';
import { invalidValue, notSupported, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkAllNotNegative, checkFilledOneOf, isSame, when } from '../meta/field-checks.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkJobSpec, setJobTemplateDefaults, warnOfJobSpec } from './job-spec.ts';

/**
 * The name of each job consists of the cron job's name and 11 characters for the time. The whole name must be
 * a DNS label, which has at most 63 characters.
 */
const maxNameLength = 52;

export const cronJobs = kindStrategy<CronJob>({
  countsGenerations: true,
  hasStatus: true,
  setDefaults: (object) => withChanged(object, { spec: setSpecDefaults }),
  check: ({ spec }) => (spec ? checkSpec(spec) : []),
  checkCreate: ({ metadata, spec }) => [
    ...checkZones(spec, undefined),
    ...when(
      (metadata?.name ?? '').length > maxNameLength,
      invalidValue('metadata.name', metadata?.name, 'must be no more than 52 characters'),
    ),
  ],
  checkUpdate: (next, old) => checkZones(next.spec, old.spec ?? {}),
  warn: ({ metadata, spec }, old) => [
    ...(old === null ? warnOfName(metadata?.name) : []),
    ...(spec?.jobTemplate?.spec ? warnOfJobSpec(spec.jobTemplate.spec, 'spec.jobTemplate.spec') : []),
    ...warnOfTemplate(
      spec?.jobTemplate ?? {},
      old?.spec?.jobTemplate ?? null,
      'spec.jobTemplate.spec.template',
    ),
    ...(old !== null && (spec?.schedule ?? '').includes('TZ')
      ? [
          'CRON_TZ or TZ used in spec.spec.schedule is not officially supported, see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details',
        ]
      : []),
  ],
});

const partPattern = /^[A-Za-z._0-9+][A-Za-z.\-_0-9+]{0,13}$/;

function setSpecDefaults(spec: CronJobSpec): CronJobSpec {
  const filled = withDefaults(spec, {
    concurrencyPolicy: 'Allow',
    suspend: false,
    successfulJobsHistoryLimit: 3,
    failedJobsHistoryLimit: 1,
  });
  return withChanged(filled, {
    jobTemplate: (template) => withChanged(template, { spec: setJobTemplateDefaults }),
  });
}

function checkSpec(spec: CronJobSpec): FieldError[] {
  return [
    ...checkScheduleField(spec.schedule ?? ''),
    ...checkAllNotNegative(spec, 'spec', 'startingDeadlineSeconds'),
    ...checkFilledOneOf(spec.concurrencyPolicy, 'spec.concurrencyPolicy', ['Allow', 'Forbid', 'Replace']),
    ...checkJobTemplate(spec.jobTemplate?.spec ?? ({} as JobSpec)),
    ...checkAllNotNegative(spec, 'spec', 'successfulJobsHistoryLimit', 'failedJobsHistoryLimit'),
  ];
}

function checkScheduleField(schedule: string): FieldError[] {
  const field = 'spec.schedule';
  if (schedule === '') return [required(field)];
  const why = checkSchedule(schedule);
  return why === null ? [] : [invalidValue(field, schedule, why)];
}

/**
 * Checks the time zone of a cron job. An update may keep an unknown `timeZone`. An update may use TZ in
 * `schedule` only if the old schedule used TZ too and `timeZone` is not set.
 * @param old undefined if the object is being created
 */
function checkZones(
  next: Partial<CronJobSpec> | undefined,
  old: Partial<CronJobSpec> | undefined,
): FieldError[] {
  const { schedule = '', timeZone } = next ?? {};
  const hasZone = timeZone !== undefined && timeZone !== null;
  const isOldStyle = (old?.schedule ?? '').includes('TZ');
  const words = isOldStyle
    ? 'cannot use both timeZone field and TZ or CRON_TZ in schedule'
    : 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead';
  const isWrong = schedule.includes('TZ') && (!isOldStyle || hasZone);
  const isKept = old !== undefined && isSame(timeZone, old.timeZone);
  return [
    ...when(isWrong, invalidValue('spec.schedule', schedule, words)),
    ...(hasZone && !isKept
      ? checkTimeZone(timeZone).map((why) => invalidValue('spec.timeZone', timeZone, why))
      : []),
  ];
}

/** Checks the job template. It must not have a selector, because each job gets its own. */
function checkJobTemplate(spec: JobSpec): FieldError[] {
  const field = 'spec.jobTemplate.spec';
  const { selector, manualSelector } = spec;
  return [
    ...checkJobSpec(spec, field),
    ...when(!!selector, invalidValue(`${field}.selector`, selector, '`selector` will be auto-generated')),
    ...when(
      manualSelector === true,
      notSupported(`${field}.manualSelector`, manualSelector, ['nil', 'false']),
    ),
  ];
}

/**
 * Checks names of time zones. (https://data.iana.org/time-zones/theory.html#naming) Returns a list with the
 * error message; the list is empty if the name is valid.
 */
export function checkTimeZone(name: string): readonly string[] {
  if (name === '') return ['timeZone must be nil or non-empty string'];
  const parts = name.split('/');
  const isName = parts.every((part) => partPattern.test(part) && part !== '.' && part !== '..');
  if (!isName) return [`unknown time zone ${name}`];
  if (name.toLowerCase() === 'local') {
    return ['timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'];
  }
  return isKnown(name) ? [] : [`unknown time zone ${name}`];
}

/**
 * Returns whether the time zone exists. The name is case-sensitive, because kube-apiserver reads a file with
 * this name. The case of an alias is not checked, because `Intl` returns only the canonical name.
 */
function isKnown(name: string): boolean {
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions();
    return timeZone === name || timeZone.toLowerCase() !== name.toLowerCase();
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
