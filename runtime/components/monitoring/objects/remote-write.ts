/**
 * Configures vmagent, which runs only with `remoteWrite`. It reads the newest samples from its own copy, so
 * a dead receiver cannot hold up the history.
 */
import { X509Certificate } from 'node:crypto';
import { getCACertificates } from 'node:tls';
import { createSecureContext } from '../../../base/host/tls.ts';
import type { Secret } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { namespace, type Settings } from '../names.ts';
import { commonFlags, passwordFlags, senderAddress, storeAddress, storeUser } from './programs.ts';

export interface Sender {
  readonly command: readonly string[];
  readonly files: Readonly<Record<string, string>>;
  /** Changes with the Secret, so that the program restarts. */
  readonly revision: string;
}

const flagOfKey = {
  token: 'bearerTokenFile=/remote/token',
  username: 'basicAuth.username=%{USERNAME}',
  password: 'basicAuth.passwordFile=/remote/password',
  'tls.crt': 'tlsCertFile=/remote/tls.crt',
  'tls.key': 'tlsKeyFile=/remote/tls.key',
  'ca.crt': 'tlsCAFile=/remote/ca.crt',
};

/** Returns a full sentence if the Secret cannot be used. vmagent would exit, and make its pod unready. */
export function validateRemoteWrite(
  { remoteWrite, remoteWriteSecret: name }: Settings,
  secret: Secret | null,
): string | null {
  if (name === '') return null;
  if (remoteWrite === '')
    return 'remoteWriteSecret has no effect without a receiver: trivet enable monitoring --set remoteWrite=URL';
  const fault =
    secret === null
      ? `is missing: kubectl -n ${namespace} create secret generic ${name} --from-file=token`
      : faultOf(secret);
  return fault && `No metrics are sent, because the Secret ${namespace}/${name} ${fault}`;
}

function faultOf({ data = {} }: Secret): string | null {
  const text = (name: string): string => Buffer.from(data[name] ?? '', 'base64').toString();
  const keys = Object.keys(flagOfKey);
  if (!keys.some(text)) return `needs one of the keys ${keys.join(', ')}.`;
  if (!data.username !== !data.password) return 'needs both username and password.';
  if (data.token && data.username) return 'has a token and a username: remove one of them.';
  if (/[\s,'"%:]/.test(text('username')))
    return 'has a line end, space, comma, colon, quote or % in its username: remove it.';
  if (!data['tls.crt'] !== !data['tls.key']) return 'needs both tls.crt and tls.key.';
  try {
    if (data['ca.crt']) new X509Certificate(text('ca.crt'));
    if (data['tls.crt']) createSecureContext({ cert: text('tls.crt'), key: text('tls.key') });
    return null;
  } catch {
    return 'has a damaged certificate or key: ca.crt, tls.crt and tls.key must be in PEM.';
  }
}

export function planSender(settings: Settings, secret: Secret | null): Sender | null {
  if (settings.remoteWrite === '' || validateRemoteWrite(settings, secret) !== null) return null;
  const url = new URL(settings.remoteWrite);
  const data = secret?.data ?? {};
  // The image has no authorities, so it gets those that the agent trusts.
  const needsAuthorities = url.protocol === 'https:' && !data['ca.crt'];
  const flags = [
    `url=${url}`,
    'forcePromProto',
    'queues=1',
    'label=prometheus_replica=%{COPY}',
    'tmpDataPath=/data/queue',
    // The smallest limit that vmagent supports.
    'maxDiskUsagePerURL=513MiB',
    ...Object.entries(flagOfKey).flatMap(([key, flag]) => (data[key] ? flag : [])),
    ...(needsAuthorities ? ['tlsCAFile=/config/authorities.crt'] : []),
  ];
  return {
    command: [
      'vmagent',
      ...commonFlags,
      ...passwordFlags,
      `-httpListenAddr=${senderAddress}`,
      '-memory.allowedBytes=32MB',
      '-promscrape.config=/config/sender.json',
      ...flags.map((flag) => `-remoteWrite.${flag}`),
    ],
    files: {
      'sender.json': JSON.stringify({ scrape_configs: [federationJob(settings)] }),
      ...(needsAuthorities ? { 'authorities.crt': getCACertificates().join('\n') } : {}),
    },
    revision: secret?.metadata?.resourceVersion ?? '',
  };
}

function federationJob({ intervalSeconds, maxSeries }: Settings): object {
  return {
    job_name: 'remote-write',
    scrape_interval: `${intervalSeconds}s`,
    scrape_timeout: `${intervalSeconds}s`,
    metrics_path: '/federate',
    params: { 'match[]': ['{__name__!=""}'], max_lookback: [`${intervalSeconds + 30}s`] },
    basic_auth: { username: storeUser, password: '%{KEY}' },
    static_configs: [{ targets: [storeAddress] }],
    honor_labels: true,
    honor_timestamps: true,
    stream_parse: true,
    no_stale_markers: true,
    max_scrape_size: String(maxSeries * 1000),
    // Recorded series without a job or an instance must not get those of this scrape.
    metric_relabel_configs: Object.entries({ job: 'remote-write', instance: storeAddress }).map(
      ([label, regex]) => ({
        source_labels: [label],
        regex,
        target_label: label,
        replacement: '',
      }),
    ),
  };
}
