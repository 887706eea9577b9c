/** A cluster of one machine whose power can be cut. */
export interface Site extends AsyncDisposable {
  readonly kubeconfig: string;
  /** The host of the test's registry, as the machine reaches it. */
  readonly registry: string;
  /** The port on the loopback that leads to the node port 30080. */
  readonly pagePort: number;
  /** The pause between two looks at the machine. */
  readonly pauseMilliseconds: number;
  /** The time within which all applications must return. */
  readonly limitSeconds: number;
  readonly cutPower: () => Promise<void>;
  readonly powerOn: () => Promise<void>;
}
