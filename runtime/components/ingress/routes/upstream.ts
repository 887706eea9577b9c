/** The port of a Service to which HAProxy sends requests. */
export interface Upstream {
  /** `NAMESPACE/NAME`. */
  readonly service: string;
  readonly portName: string;
  readonly protocol: 'http' | 'https' | 'h2c' | 'h2';
  /** Endpoints outside of the pods' network, such as the nodes' own ports, are left out. */
  readonly isPodsOnly?: boolean;
}
