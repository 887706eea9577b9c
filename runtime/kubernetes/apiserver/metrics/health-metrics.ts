/**
 * Records the results of health checks for `/metrics/slis`. (k8s.io/component-base/metrics/prometheus/slis)
 */
import { type Metric, openCounter, openGauge } from './metric-types.ts';

/** @param type the endpoint: `healthz`, `livez` or `readyz` */
export type HealthMeter = (name: string, type: string, isWell: boolean) => void;

export function measureHealth(): { readonly meter: HealthMeter; readonly metrics: readonly Metric[] } {
  const state = openGauge({
    name: 'kubernetes_healthcheck',
    help: 'This metric records the result of a single healthcheck.',
    labels: ['name', 'type'],
  });
  const total = openCounter({
    name: 'kubernetes_healthchecks_total',
    help: 'This metric records the results of all healthcheck.',
    labels: ['name', 'status', 'type'],
  });
  return {
    metrics: [state, total],
    meter: (name, type, isWell) => {
      state.of(name, type).observe(isWell ? 1 : 0);
      total.of(name, isWell ? 'success' : 'error', type).add();
    },
  };
}
