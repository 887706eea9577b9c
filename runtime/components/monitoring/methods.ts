/** The method of `trivet dashboard --grafana`. */
import { MethodTable, typed } from '../../admin/methods.ts';

export interface GrafanaAccess {
  readonly cluster: string;
  /** The cluster's floating address, or else the address of the node that answers. */
  readonly host: string;
  readonly isFloating: boolean;
  readonly port: number;
  readonly path: string;
  readonly token: string;
  readonly ca: string;
  readonly intervalSeconds: number;
}

export const methods = new MethodTable({
  'monitoring.grafana': { result: typed<GrafanaAccess>() },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
