/** Declares the addon `backup`. */
import { checkSchedule } from '../../../base/formats/cron-schedule.ts';
import { validateCa } from '../../../config/addons/validate-ca.ts';
import { parseBucket } from '../../../config/buckets/parse-bucket.ts';
import type { Addon } from '../../declaration.ts';

export const backup = {
  name: 'backup',
  folder: 'backup/addon',
  summary: 'Back up the datastore and the volumes to an S3 bucket or a disk',
  data: 'the record of its last run. The backups and their key are always kept',
  example: 'trivet enable backup --set repository=s3:https://s3.example.net/backups/shop',
  settings: {
    repository: {
      default: '',
      meaning:
        'Where the backups go: `s3:https://HOST/BUCKET/PATH`, a bucket’s address as its provider shows it, or `NODE:/DIRECTORY` for a disk. Each site needs its own. Without it, a site of a fleet uses [the fleet’s bucket](fleet-replacement.md#back-up-all-sites).',
      normalise: normaliseRepository,
      validate: (text: string) => (text === '' ? null : validateRepository(text)),
    },
    credentials: {
      default: 'backup',
      meaning:
        'The Secret in `kube-system` with the bucket’s `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.',
      validate: (text: string) => (/^[a-z0-9][a-z0-9.-]{0,252}$/.test(text) ? null : 'must name a Secret'),
    },
    region: { default: '', meaning: 'The bucket’s region. Without it, the server is asked.' },
    ca: { default: '', meaning: 'A further CA for a private S3 server, in PEM.', validate: validateCa('ca') },
    schedule: {
      default: '0 3 * * *',
      meaning: 'When backups start, as in a CronJob. The time zone is `updates.timeZone`.',
      validate: (text: string) => {
        if (text.includes('TZ=')) return 'must not name a time zone: set updates.timeZone';
        const problem = checkSchedule(text);
        return problem && `must be a schedule such as "0 3 * * *" or "@every 6h" (${problem})`;
      },
    },
    keepLast: { default: 3, range: [1, 1000], meaning: 'How many of the latest backups are kept.' },
    keepDaily: { default: 7, range: [0, 1000], meaning: 'For how many days one backup each is kept.' },
    keepWeekly: { default: 4, range: [0, 1000], meaning: 'For how many weeks one backup each is kept.' },
    keepMonthly: { default: 6, range: [0, 1000], meaning: 'For how many months one backup each is kept.' },
    freezeSeconds: {
      default: 60,
      range: [1, 3600],
      meaning: 'How long a pod may be frozen while the last changes of its volumes are copied.',
    },
    hookSeconds: {
      default: 21_600,
      range: [0, 604_800],
      meaning:
        'How long the commands of one namespace’s pods may take together in one backup. With 0, none runs, and these pods are frozen.',
    },
    verifyMegabytes: {
      default: 0,
      range: [0, 1_000_000_000],
      meaning:
        'How much data is read back in 30 days to verify the backups, for a metered link. With 0, there is no limit.',
    },
  },
  memory: { mebibytes: 128, remark: 'estimated, only while volumes are saved' },
  podPrograms: {
    packages: ['restic', 'coreutils', 'libc6'],
    programs: ['usr/bin/restic', 'usr/bin/sleep', 'usr/bin/sync'],
  },
  hasMethods: true,
  problems: {
    BackupFailed: {
      followsOffline: true,
      command: 'trivet backups',
      help: 'The bucket cannot be used, the last backup has failed, or none was complete for too long. Correct the cause, then `trivet backups run`.',
    },
    BackupUnverified: {
      command: 'trivet backups',
      help: 'The backups are damaged, or could not be checked. Run `trivet backups check`.',
    },
  },
} as const satisfies Addon;

/** Returns null unless the text is `NODE:/DIRECTORY`. */
export function parseDisk(text: string): { readonly node: string; readonly directory: string } | null {
  const [, node, directory] = /^([a-z0-9][a-z0-9.-]*):((?:\/[\w@+-][\w.@+-]*)+)\/?$/.exec(text) ?? [];
  return node === undefined || directory === undefined ? null : { node, directory };
}

/**
 * Returns the address in a form that the settings accept. One that already has such a form
 * stays, because it may have backups (`components/backup/stores/locate-bucket.ts`).
 */
export function normaliseRepository(text: string): string {
  // For restic, `s3://` is followed by a host, and for Amazon's tools by a bucket.
  const isAmbiguous = /^s3:\/\/[^/]*[.:]/.test(text);
  return isAmbiguous || validateRepository(text) === null ? text : parseBucket(text).address;
}

/** Returns what is wrong with a normalised address, without quoting it; otherwise null. */
export function validateRepository(text: string): string | null {
  if (parseDisk(text) !== null) return null;
  const url = /^s3:https?:\/\/[^\s?#]+$/.test(text) ? URL.parse(text.slice('s3:'.length)) : null;
  if (url?.username || url?.password) return 'must not contain the bucket’s key, because addresses are shown';
  return /^\/[^/]/.test(url?.pathname ?? '')
    ? null
    : 'must be s3:https://HOST/BUCKET/PATH, or NODE:/DIRECTORY';
}
