/** Sends one message to one receiver, and explains a failure without showing a credential. */

import { unescape as decode } from 'node:querystring';
import { getCACertificates } from 'node:tls';
import { domainToASCII } from 'node:url';
import { dateNow } from '../../base/host/time.ts';
import { HttpError } from '../../base/http/http-error.ts';
import { send as sendHttp } from '../../base/http/send.ts';
import { trusting } from '../../base/http/trust.ts';
import { basicLogin, hostOf } from '../../base/http/url-parts.ts';
import { within } from '../../base/within.ts';
import type { AlertSettings } from './alert.ts';
import {
  type Notification,
  ntfyMessage,
  postedAlert,
  slackMessage,
  subjectOf,
  teamsMessage,
  textOf,
  webhookMessage,
} from './messages.ts';
import { type Receiver, unreachable } from './receivers.ts';

type Settings = Pick<AlertSettings, 'ca' | 'emailTo' | 'emailFrom'>;

const limitMilliseconds = 15_000;
const maxAheadMilliseconds = 60_000;

/** Resolves with null, or with full sentences about the failure. Never rejects. */
export async function send(
  receiver: Receiver,
  notification: Notification,
  settings: Settings,
): Promise<string | null> {
  const sending = receiver.kind === 'smtp' ? sendMail : sendRequest;
  const reason = await sending(receiver, notification, settings).catch(reasonOf);
  return (
    reason &&
    `${unreachable(receiver)} (${reason}). Check ${remedyFor(receiver, reason)}, then: trivet alerts test`
  );
}

async function sendRequest(
  receiver: Receiver,
  notification: Notification,
  settings: Settings,
): Promise<string | null> {
  let response = await request(receiver, notification, settings);
  // Alertmanager refuses an alert that begins in its future, and keeps one that ends there.
  const ahead = dateNow() - Date.parse(response.headers.date ?? '');
  if (receiver.kind === 'alertmanager' && ahead > maxAheadMilliseconds)
    response = await request(receiver, earlierBy(ahead, notification), settings);
  const { statusCode = 0 } = response;
  return statusCode < 300 ? null : `HTTP status ${statusCode}`;
}

function earlierBy(milliseconds: number, notification: Notification): Notification {
  const alerts = notification.alerts.map((alert) => ({
    ...alert,
    startsAt: alert.startsAt - milliseconds,
    endsAt: alert.endsAt === null ? null : alert.endsAt - milliseconds,
  }));
  return { ...notification, alerts };
}

async function request(receiver: Receiver, notification: Notification, { ca }: Settings) {
  const url = new URL(receiver.url);
  const [pathname, body] = requestFor(receiver, notification);
  const [user, password] = [decode(url.username), decode(url.password)];
  const authorization = user ? basicLogin(user, password) : `Bearer ${password}`;
  Object.assign(url, { pathname, username: '', password: '' });
  const response = await sendHttp(url, {
    headers: { 'content-type': 'application/json', ...(user || password ? { authorization } : {}) },
    body: JSON.stringify(body),
    trust: { also: ca },
    limitMilliseconds,
  });
  return response.destroy();
}

function requestFor(
  { kind, url: { pathname } }: Receiver,
  notification: Notification,
): [path: string, body?: object] {
  // Microsoft's workflows accept any JSON, but those of Teams then fail unless it has a card.
  const card = pathname.endsWith('/triggers/manual/paths/invoke') ? teamsMessage(notification) : {};
  switch (kind) {
    case 'webhook':
      return [pathname, { ...webhookMessage(notification), ...card }];
    case 'alertmanager':
      return [
        pathname.replace(/(\/api\/v2\/alerts)?\/?$/, '/api/v2/alerts'),
        notification.alerts.map((alert) => postedAlert(notification, alert)),
      ];
    case 'slack':
      return [pathname, { ...slackMessage(notification), ...card }];
    case 'teams':
      return [pathname, teamsMessage(notification)];
    case 'ntfy': {
      const start = pathname.lastIndexOf('/') + 1;
      return [pathname.slice(0, start), ntfyMessage(notification, pathname.slice(start))];
    }
    default:
      return [pathname];
  }
}

async function sendMail(
  { url }: Receiver,
  notification: Notification,
  settings: Settings,
): Promise<string | null> {
  const { createTransport } = await import('nodemailer');
  const secure = url.protocol === 'smtps:';
  const sender = settings.emailFrom || (settings.emailTo[0] ?? '');
  const transport = createTransport({
    // Some relays refuse a greeting without a domain, and machines have none.
    name: domainToASCII(sender.slice(sender.lastIndexOf('@') + 1)),
    host: hostOf(url),
    port: Number(url.port) || (secure ? 465 : 587),
    secure,
    // A password never travels in clear text.
    ...(url.username && {
      requireTLS: true,
      auth: { user: decode(url.username), pass: decode(url.password) },
    }),
    tls: settings.ca === '' ? {} : trusting([...getCACertificates(), settings.ca]),
    connectionTimeout: limitMilliseconds,
    socketTimeout: limitMilliseconds,
  });
  const sending = transport.sendMail({
    from: { name: 'Trivet', address: sender },
    to: [...settings.emailTo],
    subject: subjectOf(notification),
    text: `${textOf(notification)}\n`,
    headers: { 'Auto-Submitted': 'auto-generated' },
  });
  const result = await within(2 * limitMilliseconds, sending);
  if (result === null) return 'no answer';
  // Only a test fails for one bad address. Otherwise the other addresses would get the alert again and again.
  const isTest = notification.alerts.some(({ kind }) => kind === 'Test');
  return isTest && result.rejected.length > 0 ? `EENVELOPE ${result.rejected.join(' ')}` : null;
}

/** Uses only codes, because a message may quote the URL, or the password of a proxy. */
function reasonOf(error: Error & { code?: string; responseCode?: number }): string {
  const { code, message, responseCode } = error;
  if (error instanceof HttpError) return code === 'ETIMEDOUT' ? 'no answer' : message;
  const cause = /certificate/.test(message)
    ? 'CERT_NOT_ACCEPTED'
    : /\bE(CONN|HOST|NET)[A-Z]+/.exec(message)?.[0];
  // The enhanced status code of a mail server (RFC 3463).
  const status = /\b[45]\d\d[ -]([45]\.\d\.\d{1,3})\b/.exec(message)?.[1];
  return [(code === 'ESOCKET' ? cause : null) ?? code ?? 'invalid answer', responseCode ?? [], status ?? []]
    .flat()
    .join(' ');
}

function remedyFor({ kind }: Receiver, reason: string): string {
  if (/^(the |https?_)proxy/i.test(reason)) return 'the machine’s proxy';
  if (/CERT|VERIFY/.test(reason)) return 'the clock, and the setting ca';
  if (/ 5\.7\.(30|139)$/.test(reason))
    return 'that Exchange Online takes a password for this account (docs/alerts.md has other ways)';
  if (kind === 'teams' && /status 40[13]/.test(reason))
    return 'that the URL is complete, and that anyone may trigger the workflow';
  if (/EAUTH|status 40[13]/.test(reason)) return 'the user and the password';
  if (/status 30/.test(reason)) return 'that the URL is the final one, because redirects are not followed';
  if (/ETLS/.test(reason)) return 'that the server offers TLS';
  if (/EENVELOPE/.test(reason)) return 'the settings emailTo and emailFrom';
  return /HTTP status/.test(reason) ? 'the URL and the receiver' : 'the URL and the network';
}
