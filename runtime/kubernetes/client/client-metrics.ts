/** Counts the requests of this process's API clients, separately for each part of Kubernetes. */
import { type Metric, openCounter, openHistogram } from '../apiserver/metrics/metric-types.ts';

const bounds = [0.005, 0.025, 0.1, 0.5, 2, 8, 30];
const host = 'in-process';
const parts = {
  kubelet: open(),
  'kube-scheduler': open(),
  'kube-proxy': open(),
  'kube-controller-manager': open(),
};
type Part = keyof typeof parts;

export function clientMetrics(part: Part): readonly Metric[] {
  return Object.values(parts[part]);
}

/** The clients of addons count as controllers. */
export function countRequest(userAgent: string, method: string, code: number, seconds: number): void {
  const { requests, durations } =
    parts[userAgent.split('/', 1)[0] as Part] ?? parts['kube-controller-manager'];
  requests.of(String(code), host, method).add();
  durations.of(host, method).observe(seconds);
}

function open() {
  return {
    requests: openCounter({
      name: 'rest_client_requests_total',
      help: 'Number of requests to the API.',
      labels: ['code', 'host', 'method'],
    }),
    durations: openHistogram(
      {
        name: 'rest_client_request_duration_seconds',
        help: 'Seconds until the API answered.',
        labels: ['host', 'verb'],
      },
      bounds,
    ),
  };
}
