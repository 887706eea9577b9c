/**
 * The command lines and files of a copy's programs. VictoriaMetrics listens only inside of the pod. vmauth
 * passes queries to it, and other requests only with the key. Pure.
 *
 * During an update, a node runs these command lines with the programs of another version.
 */
import { keyHeader, queryPort, type Settings } from '../names.ts';

export const storeAddress = '127.0.0.1:8428';
export const senderAddress = '127.0.0.1:8429';
export const storeUser = 'trivet';
/** Requests with the key reach vmagent below this path. */
export const senderPath = '/sender';
export const commonFlags = [
  '-enableTCP6',
  '-loggerLevel=WARN',
  '-loggerWarnsPerSecondLimit=1',
  '-loggerErrorsPerSecondLimit=1',
];
/** The programs replace `%{NAME}` by an environment variable. */
export const passwordFlags = [`-httpAuth.username=${storeUser}`, '-httpAuth.password=%{KEY}'];

const readPaths = [
  '/api/v1/(query|query_range|query_exemplars|series|labels|metadata|rules|alerts|targets|export)',
  '/api/v1/label/[^/]+/values',
  '/api/v1/status/(buildinfo|tsdb)',
  '/federate',
  '/-/(healthy|ready)',
];

export function storeCommand(
  { retentionDays, maxSeries, intervalSeconds }: Settings,
  minFreeBytes: number,
): string[] {
  return [
    'victoria-metrics',
    ...commonFlags,
    ...passwordFlags,
    `-httpListenAddr=${storeAddress}`,
    '-storageDataPath=/data/history',
    `-retentionPeriod=${retentionDays}d`,
    `-storage.minFreeDiskSpaceBytes=${minFreeBytes}`,
    `-storage.maxHourlySeries=${maxSeries}`,
    `-storage.maxDailySeries=${maxSeries * 3}`,
    // Spares SD cards. A power cut loses the samples of up to twice this time.
    '-inmemoryDataFlushInterval=10m',
    `-memory.allowedBytes=${Math.max(32_000_000, maxSeries * 600)}`,
    '-promscrape.config=/config/scrape.json',
    '-promscrape.kubernetesSDCheckInterval=10s',
    '-promscrape.dropOriginalLabels',
    // `trivet addons` reports these errors, so that a dead target does not write to the log all day.
    '-promscrape.suppressScrapeErrors',
    '-promscrape.suppressDuplicateScrapeTargetErrors',
    // Cached answers would be wrong after a step of the clock.
    '-search.disableCache',
    '-search.latencyOffset=5s',
    `-search.maxStalenessInterval=${Math.max(60, intervalSeconds * 3)}s`,
    '-search.maxConcurrentRequests=2',
    '-search.maxQueueDuration=30s',
    `-search.maxUniqueTimeseries=${maxSeries * 3}`,
    '-search.queryStats.lastQueriesCount=0',
  ];
}

export const proxyCommand = [
  'vmauth',
  ...commonFlags,
  `-httpListenAddr=:${queryPort}`,
  '-httpInternalListenAddr=127.0.0.1:8426',
  '-auth.config=/config/proxy.json',
  `-httpAuthHeader=${keyHeader}`,
  '-failTimeout=0s',
];

const toStore = { url_prefix: `http://${storeAddress}`, headers: ['Authorization: Basic %{BASIC}'] };
const toSender = { ...toStore, url_prefix: `http://${senderAddress}`, drop_src_path_prefix_parts: 1 };

export const proxyConfig = {
  unauthorized_user: { url_map: [{ ...toStore, src_paths: readPaths }] },
  users: [
    {
      auth_token: '%{KEY}',
      url_map: [
        { ...toSender, src_paths: [`${senderPath}/.*`] },
        { ...toStore, src_paths: ['/.*'] },
      ],
    },
  ],
};
