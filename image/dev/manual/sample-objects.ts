/** The objects and values that examples take for granted. */
import type { Scope } from '../../fleet/sites/render/substitute.ts';

const podSpec = { containers: [{ name: 'web', image: 'web:1' }] };
const labels = { app: 'web' };
const backend = { service: { name: 'web', port: { number: 80 } } };

/** For each kind, a valid object into which a partial example or a patch is merged. */
export const sampleObjects: Readonly<Record<string, { readonly apiVersion: string; readonly spec: object }>> =
  {
    Pod: { apiVersion: 'v1', spec: podSpec },
    Deployment: {
      apiVersion: 'apps/v1',
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
    },
    HorizontalPodAutoscaler: {
      apiVersion: 'autoscaling/v2',
      spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' } },
    },
    Ingress: {
      apiVersion: 'networking.k8s.io/v1',
      spec: {
        ingressClassName: 'trivet',
        rules: [{ host: 'shop.example.net', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
      },
    },
    Gateway: {
      apiVersion: 'gateway.networking.k8s.io/v1',
      spec: { gatewayClassName: 'trivet', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
    },
  };

/** The ports of the Services to which routes may lead. */
export const samplePorts = [
  { name: 'web', port: 80 },
  { name: 'login', port: 4180 },
];

/** The first row of the table of sites in docs/fleet-applications.md. */
export const sampleSite: Scope = {
  site: { name: 'oslo' },
  labels: { region: 'north' },
  values: { zone: 'Europe/Oslo', sign: 'Kari\'s "Kiosk"', tills: '3' },
};
