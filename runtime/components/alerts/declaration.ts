/** Declares the addon `alerts`. */

import { validateCa } from '../../config/addons/validate-ca.ts';
import type { Addon } from '../declaration.ts';

/** The settings that hold a URL, or `secret:NAME`. */
export const urlSettings = [
  'webhook',
  'alertmanager',
  'slack',
  'teams',
  'ntfy',
  'smtp',
  'heartbeat',
] as const;
export type UrlSetting = (typeof urlSettings)[number];

const isAddress = (text: string): boolean => /^[^\s@,<>]+@[^\s@,<>]+$/.test(text);

export const alerts = {
  name: 'alerts',
  startsAfterPods: true,
  summary: 'Send the problems of the site to a webhook, Slack, Teams, ntfy or e-mail',
  data: 'the list of alerts that it has sent or still has to send',
  example: 'trivet enable alerts --set ntfy=https://ntfy.example.net/shop',
  settings: {
    webhook: urlSetting(
      'webhook',
      'A URL that takes the webhook messages of Alertmanager. Each URL setting can be `secret:NAME` instead: a Secret in `kube-system` that has the setting’s name as a key.',
    ),
    alertmanager: urlSetting('alertmanager', 'The URL of an Alertmanager.'),
    slack: urlSetting('slack', 'An incoming webhook of Slack, as `secret:NAME`.'),
    teams: urlSetting('teams', 'The URL of a workflow of Microsoft Teams, as `secret:NAME`.'),
    ntfy: urlSetting('ntfy', 'The URL of an ntfy topic.'),
    smtp: urlSetting('smtp', 'The mail server, as `smtp://HOST:PORT` or `smtps://HOST:PORT`.'),
    emailTo: {
      default: [],
      meaning: 'The addresses that get e-mail.',
      validate: (all: readonly string[]) => (all.every(isAddress) ? null : 'must be e-mail addresses'),
    },
    emailFrom: {
      default: '',
      meaning: 'The sender of e-mail. Without it, the first address of `emailTo`.',
      validate: (text: string) => (text === '' || isAddress(text) ? null : 'must be an e-mail address'),
    },
    heartbeat: urlSetting('heartbeat', 'A URL that is requested regularly while the cluster has a quorum.'),
    heartbeatSeconds: { default: 300, range: [10, 86_400], meaning: 'The time between two heartbeats.' },
    delaySeconds: {
      default: 180,
      range: [5, 86_400],
      meaning: 'How long a problem must last before it is sent. Applications get twice as long.',
    },
    ignore: {
      default: [],
      meaning: 'Problems are not sent if their name or summary contains one of these texts.',
      validate: (all: readonly string[]) => (all.includes('') ? 'must not contain an empty text' : null),
    },
    site: {
      default: '',
      meaning: 'The name of the site in messages. Without it, its name in the fleet, or else the cluster’s.',
      validate: (text: string) =>
        /^.{0,100}$/.test(text) ? null : 'must be one line of at most 100 characters',
    },
    ca: {
      default: '',
      meaning: 'A further CA for private receivers, in PEM.',
      validate: validateCa('ca'),
    },
  },
  memory: { mebibytes: 8, remark: 'at rest' },
  hasMethods: true,
  problems: {
    AlertsNotDelivered: {
      command: 'trivet alerts test',
      help: 'A [receiver](alerts.md#when-a-receiver-fails) does not accept alerts. Check its URL and the uplink.',
    },
    MachineUnwatched: {
      kind: 'MachineUnwatched',
      command: 'trivet status',
      help: 'No node has read the status of a machine for five minutes. Open the port of the API between the machines.',
    },
    Test: { kind: 'Test', help: 'Somebody has run `trivet alerts test`. No action is needed.' },
  },
} as const satisfies Addon;

/** Returns null if the value does not name a Secret. */
export function secretNameIn(value: string): string | null {
  return /^secret:([a-z0-9][a-z0-9.-]{0,252})$/.exec(value)?.[1] ?? null;
}

/** Returns what is wrong with a URL, without quoting it; otherwise null. */
export function validateUrl(setting: UrlSetting, text: string): string | null {
  const { protocol = '', hostname, pathname = '', search } = URL.parse(text) ?? {};
  if (setting === 'smtp')
    return /^smtps?:$/.test(protocol) && hostname && pathname.length < 2 && !search
      ? null
      : 'must be a URL such as smtp://mail.example.net:587';
  if (!/^https?:$/.test(protocol)) return 'must be an http or https URL';
  const lacksTopic = setting === 'ntfy' && !/\/[\w-]+$/.test(pathname);
  return lacksTopic ? 'must end with a topic, as in https://HOST/TOPIC' : null;
}

function urlSetting(name: UrlSetting, meaning: string) {
  const validate = (text: string): string | null => {
    if (text === '' || secretNameIn(text) !== null) return null;
    const { username, password } = URL.parse(text) ?? {};
    // Settings are stored and shown in clear text. The URL of Slack or Teams is itself a credential.
    if (username || password || name === 'slack' || name === 'teams')
      return `must be secret:${name}, because the URL is a credential; store it with: kubectl -n kube-system create secret generic ${name} --from-literal=${name}=URL`;
    const problem = validateUrl(name, text);
    return problem && `${problem}, or secret:NAME`;
  };
  return { default: '', meaning, validate };
}
