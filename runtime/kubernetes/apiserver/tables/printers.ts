/** Finds the printer of a resource, which makes the table that `kubectl get` shows. */
import type { Resource } from '../resources/resource.ts';
import type { Printers } from './printer.ts';
import { defaultPrinter, type Printer } from './printer.ts';
import { accessPrinters } from './printers/access.ts';
import { horizontalPodAutoscalers } from './printers/autoscalers.ts';
import { clusterPrinters } from './printers/cluster.ts';
import { devicePrinters } from './printers/devices.ts';
import { events } from './printers/events.ts';
import { networkPrinters } from './printers/network.ts';
import { pods } from './printers/pods.ts';
import { policyPrinters } from './printers/policies.ts';
import { volumePrinters } from './printers/volumes.ts';
import { workloadPrinters } from './printers/workloads.ts';

const all: Printers = {
  ...accessPrinters,
  ...clusterPrinters,
  ...devicePrinters,
  ...networkPrinters,
  ...policyPrinters,
  ...volumePrinters,
  ...workloadPrinters,
  '/events': events,
  'events.k8s.io/events': events,
  '/pods': pods,
  'autoscaling/horizontalpodautoscalers': horizontalPodAutoscalers,
};

/**
 * Resources without a printer of their own (roles, limit ranges, definitions of custom resources and others)
 * show the name and the time of creation.
 */
export function printerOf({ group, resource }: Pick<Resource, 'group' | 'resource'>): Printer {
  return all[`${group}/${resource}`] ?? defaultPrinter;
}
