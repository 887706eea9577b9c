/**
 * Formats the given metrics and those of the process as Prometheus text or OpenMetrics. The formatting
 * library is loaded at the first request for metrics. Until then, the library takes no memory, and the
 * process is not measured.
 */
import type { HttpAnswer } from '../http/exchange.ts';
import type { Metric } from './metric-types.ts';

type Library = typeof import('prom-client');
type LibraryMetric = Parameters<InstanceType<Library['Registry']>['registerMetric']>[0];

export type WriteMetrics = (accept: string | undefined) => Promise<HttpAnswer>;

/**
 * @param metrics in the order of the output
 * @param ofProcess whether to add the metrics of the process
 */
export function writeMetrics(metrics: readonly Metric[], ofProcess = true): WriteMetrics {
  let loading: Promise<{ readonly library: Library; readonly process: readonly LibraryMetric[] }> | null =
    null;
  const load = async () => {
    const loaded = await import('prom-client');
    // The exports of a CommonJS module are in its default export.
    const library = (loaded as { default?: Library }).default ?? loaded;
    if (!ofProcess) return { library, process: [] };
    const own = new library.Registry();
    // By default, the library would wake the agent 100 times a second from now on.
    library.collectDefaultMetrics({ register: own, eventLoopMonitoringPrecision: 1_000 });
    const process = own.getMetricsAsArray() as unknown as readonly LibraryMetric[];
    return { library, process };
  };
  return async (accept) => {
    loading ??= load();
    const { library, process } = await loading;
    const { Registry } = library;
    const registry: InstanceType<Library['Registry']> = new Registry();
    if (takesOpenMetrics(accept)) registry.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
    for (const metric of metrics) registry.registerMetric(asMetric(metric));
    for (const metric of process) registry.registerMetric(borrowed(metric));
    const text = await registry.metrics();
    return { code: 200, headers: { 'content-type': registry.contentType }, body: [Buffer.from(text)] };
  };
}

/** True only if the client names OpenMetrics with a quality above 0. */
export function takesOpenMetrics(accept: string | undefined): boolean {
  const ranges = (accept ?? '').split(',').map((range) => range.trim().toLowerCase());
  return ranges.some(
    (range) => range.startsWith('application/openmetrics-text') && !/;\s*q=0(\.0*)?$/.test(range),
  );
}

/**
 * Creates a new object for each answer, because the library changes the object: for OpenMetrics, it renames
 * counters. `get` must return the name as the library has changed it.
 */
function asMetric({ name, help, type, read }: Metric): LibraryMetric {
  const get = async () => ({ help, type, values: await read(), aggregator: 'sum', name: own.name });
  const own = { name, help, type, get };
  return own as unknown as LibraryMetric;
}

function borrowed(metric: LibraryMetric): LibraryMetric {
  const { name, help, type } = metric as unknown as Metric;
  const get = async () => ({ ...(await metric.get()), name: own.name });
  const own = { name, help, type, get };
  return own as unknown as LibraryMetric;
}
