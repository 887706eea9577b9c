/** Declares the addon `monitoring`. */
import type { Addon } from '../declaration.ts';

export const monitoring = {
  name: 'monitoring',
  startsAfterPods: true,
  summary: 'Keep a history of metrics, and answer Prometheus queries',
  data: 'the history of metrics, and the credential of Grafana',
  example: 'trivet enable monitoring --set retentionDays=30',
  settings: {
    retentionDays: { default: 15, range: [1, 3650], meaning: 'How long samples are kept.' },
    maxMegabytes: {
      default: 1000,
      range: [50, 1_000_000],
      meaning: 'The size of each copy of the history. A larger copy keeps fewer days.',
    },
    intervalSeconds: { default: 60, range: [5, 120], meaning: 'The time between two samples of a series.' },
    maxSeries: {
      default: 50_000,
      range: [10_000, 2_000_000],
      meaning: 'The number of series that are stored in an hour. One pod may have a fifth of them.',
    },
    remoteWrite: {
      default: '',
      meaning: 'A URL that also gets the samples, by Prometheus’ remote write protocol.',
      validate: (url: string) => {
        const { protocol = '', username, password } = URL.parse(url) ?? {};
        if (username || password) return 'must not contain a user or a password: use remoteWriteSecret';
        // Kubernetes and VictoriaMetrics would expand or split a URL with these characters.
        if (/[\s,'"$(){}\\]/.test(url))
          return 'must have spaces, commas, quotes, brackets and $ percent-encoded';
        return url === '' || /^https?:$/.test(protocol)
          ? null
          : 'must be a URL, such as https://metrics.example.net/api/v1/write';
      },
    },
    remoteWriteSecret: {
      default: '',
      meaning:
        'A Secret in `kube-system` for `remoteWrite`, with the keys `token`, `username` and `password`, `tls.crt` and `tls.key`, or `ca.crt`.',
      validate: (name: string) =>
        /^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?)?$/.test(name)
          ? null
          : 'must be the name of a Secret in kube-system, such as central-metrics',
    },
  },
  memory: { mebibytes: 105, requestedMebibytes: 96, remark: 'more with many series' },
  podPrograms: {
    packages: ['victoria-metrics', 'libc6', 'libzstd1'],
    programs: ['usr/bin/victoria-metrics', 'usr/bin/vmauth', 'usr/bin/vmagent'],
  },
  // Without containers, it only labels the Node, so that the other nodes collect its metrics.
  runsOnWitness: true,
  hasMethods: true,
  problems: {
    MetricsIncomplete: {
      followsOffline: true,
      command: 'trivet addons',
      help: 'A copy of the metrics history does not run, or lacks data. The message has the cause.',
    },
  },
} as const satisfies Addon;
