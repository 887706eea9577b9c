/** Writes a group of alerts in the format of each receiver. Pure. */
import { hash } from 'node:crypto';
import { timeOf } from '../../base/clock.ts';
import { bySeverity } from '../../base/problems/problem.ts';
import { type Alert, stateOf } from './alert.ts';

export interface Notification {
  readonly site: string;
  /** The label `cluster`, by which routes match. Default: `site`. */
  readonly cluster?: string;
  readonly clusterId: string;
  readonly alerts: readonly Alert[];
}

/** ntfy takes 4,096 bytes, and Slack shows about as much. */
const maxChatBytes = 3_500;
/** Teams takes about 28 kB. Further lines share one element of the card, because each element needs space. */
const maxCardLines = 60;

/** Version 4 of Alertmanager's webhook message. */
export function webhookMessage(notification: Notification): object {
  const { site, cluster = site, clusterId, alerts } = notification;
  const written = alerts.map((alert) => ({
    status: stateOf(alert),
    endsAt: '0001-01-01T00:00:00Z',
    ...postedAlert(notification, alert),
    generatorURL: '',
    fingerprint: fingerprintOf(clusterId, alert),
  }));
  return {
    version: '4',
    groupKey: `{}:{cluster_id="${clusterId}"}`,
    truncatedAlerts: 0,
    status: alerts.some(isFiring) ? 'firing' : 'resolved',
    receiver: 'trivet',
    groupLabels: { cluster, cluster_id: clusterId },
    commonLabels: common(written.map(({ labels }) => labels)),
    commonAnnotations: common(written.map(({ annotations }) => annotations)),
    externalURL: '',
    alerts: written,
  };
}

/** An item of a request to Alertmanager's `/api/v2/alerts`. */
export function postedAlert({ site, cluster = site, clusterId }: Notification, alert: Alert) {
  const { kind, severity, nodes, namespace, title, advice, command, startsAt, endsAt } = alert;
  return {
    labels: {
      alertname: kind,
      // Users' routes expect this severity with this name. `impact` has the real one.
      severity: kind === 'StatusWarning' ? 'warning' : severity,
      code: alert.code,
      impact: severity,
      cluster,
      ...(site !== cluster && { site }),
      cluster_id: clusterId,
      // Receivers tell alerts apart only by their labels.
      problem: fingerprintOf(clusterId, alert),
      ...(nodes.length > 0 && { node: nodes.join() }),
      ...(namespace !== '' && { namespace }),
    },
    annotations: { summary: title, description: advice, command },
    startsAt: timeOf(startsAt),
    ...(endsAt !== null && { endsAt: timeOf(endsAt) }),
  };
}

export function slackMessage(notification: Notification): object {
  const text = `${notification.site}\n${textOf(notification, maxChatBytes)}`;
  // Without this, a text from a pod could mention a whole channel, or hide a link.
  const escaped = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return { text: escaped, mrkdwn: false, unfurl_links: false };
}

/**
 * An Adaptive Card. Unlike a `TextBlock`, a `TextRun` is not Markdown, so a pod's text cannot hide a link.
 */
export function teamsMessage(notification: Notification): object {
  const lines = `${notification.site}\n\n${textOf(notification, maxChatBytes)}`
    .split('\n\n')
    .flatMap((paragraph) =>
      paragraph.split(/[\r\n]+/).map((text, index) => ({ text, isHeading: index === 0 })),
    )
    .filter(({ text }) => text !== '');
  const rest = lines.splice(maxCardLines).map(({ text }) => text);
  if (rest.length > 0) lines.push({ text: rest.join(' '), isHeading: false });
  const body = lines.map(({ text, isHeading }) => ({
    type: 'RichTextBlock',
    spacing: isHeading ? 'Medium' : 'None',
    inlines: [{ type: 'TextRun', text, ...(isHeading && { weight: 'Bolder' }) }],
  }));
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    msteams: { width: 'Full' },
    body,
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}

export function ntfyMessage(notification: Notification, topic: string): object {
  const firing = notification.alerts.filter(isFiring);
  return {
    topic,
    title: subjectOf(notification),
    message: textOf(notification, maxChatBytes),
    priority: firing.some(({ severity }) => severity === 'critical') ? 4 : 3,
    tags: [firing.length > 0 ? 'warning' : 'white_check_mark'],
  };
}

export function subjectOf({ site, alerts }: Notification): string {
  const [first = ''] = inOrder(alerts).map(headingOf);
  const more = alerts.length > 1 ? ` (and ${alerts.length - 1} more)` : '';
  return `[${site}] ${first.slice(0, 120).toWellFormed()}${more}`.replace(/\s+/g, ' ');
}

export function textOf(
  { alerts }: Pick<Notification, 'alerts'>,
  maxBytes = Number.POSITIVE_INFINITY,
): string {
  let bytes = 0;
  const shown = inOrder(alerts)
    .map(paragraphOf)
    .filter((paragraph) => {
      bytes += Buffer.byteLength(paragraph) + 2;
      return bytes <= maxBytes;
    });
  const missing = alerts.length - shown.length;
  return [...shown, ...(missing > 0 ? [`And ${missing} more: trivet alerts list`] : [])].join('\n\n');
}

function paragraphOf(alert: Alert): string {
  const { kind, title, advice, command, nodes, startsAt, endsAt } = alert;
  const minute = (time: number): string => `${timeOf(time).slice(0, 16).replace('T', ' ')} UTC`;
  const lines = [
    headingOf(alert),
    advice,
    `${title} ${advice}`.includes(command) ? '' : `Command: ${command}`,
    kind === 'StatusWarning' && nodes.length > 0 ? `Reported by ${nodes.join(', ')}.` : '',
    endsAt === null ? `Since ${minute(startsAt)}.` : `From ${minute(startsAt)} to ${minute(endsAt)}.`,
  ];
  return lines.filter((line) => line !== '').join('\n');
}

function headingOf(alert: Alert): string {
  return isFiring(alert) ? alert.title : `Resolved: ${alert.title}`;
}

function inOrder(alerts: readonly Alert[]): readonly Alert[] {
  return alerts.toSorted(
    (one, other) => Number(isFiring(other)) - Number(isFiring(one)) || bySeverity(one, other),
  );
}

function isFiring(alert: Alert): boolean {
  return stateOf(alert) === 'firing';
}

function fingerprintOf(clusterId: string, { key }: Alert): string {
  return hash('sha256', `${clusterId} ${key}`).slice(0, 16);
}

function common(all: readonly Readonly<Record<string, string | undefined>>[]): object {
  const shared = Object.entries(all[0] ?? {}).filter(([name, value]) =>
    all.every((one) => one[name] === value),
  );
  return Object.fromEntries(shared);
}
