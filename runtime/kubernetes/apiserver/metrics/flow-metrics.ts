/**
 * The metrics of flow control, named like those of kube-apiserver.
 * (k8s.io/apiserver/pkg/util/flowcontrol/metrics)
 */
import { type Metric, openCounter, openGauge, type Sample } from './metric-types.ts';

export type Refusal = 'concurrency-limit' | 'queue-full' | 'time-out' | 'cancelled';

/** The names of a request's flow schema and priority level. */
export interface FlowNames {
  readonly schema: string;
  readonly level: string;
}

export interface FlowMeter {
  /** Called with all priority levels whenever they change. */
  readonly configured: (levels: readonly { readonly name: string; readonly seats: number }[]) => void;
  /** Called when a request starts (1) or stops (-1) waiting. */
  readonly waiting: (flow: FlowNames, by: 1 | -1) => void;
  /** Called when a request starts (1) or stops (-1) running, with its seats. */
  readonly running: (flow: FlowNames, by: 1 | -1, seats: number) => void;
  readonly refused: (flow: FlowNames, why: Refusal) => void;
}

const labels = ['flow_schema', 'priority_level'];

export function measureFlows(): { readonly meter: FlowMeter; readonly metrics: readonly Metric[] } {
  const named = (what: string, help: string, more: readonly string[] = []) => ({
    name: `apiserver_flowcontrol_${what}`,
    help,
    labels: [...labels, ...more],
  });
  const inQueue = openGauge(
    named('current_inqueue_requests', 'Number of requests that wait in the queues of flow control.'),
  );
  const executing = openGauge(
    named('current_executing_requests', 'Number of running requests that flow control has admitted.'),
  );
  const seats = openGauge(
    named(
      'current_executing_seats',
      'Number of seats that running requests take. A seat is a unit of concurrency.',
    ),
  );
  const dispatched = openCounter(
    named('dispatched_requests_total', 'Number of requests that flow control has admitted.'),
  );
  const rejected = openCounter(
    named('rejected_requests_total', 'Number of requests that flow control has refused.', ['reason']),
  );
  let limits: readonly Sample[] = [];
  const nominal: Metric = {
    ...named('nominal_limit_seats', 'Number of seats of each priority level.'),
    type: 'gauge',
    read: () => limits,
  };
  return {
    metrics: [nominal, inQueue, executing, seats, dispatched, rejected],
    meter: {
      configured: (levels) => {
        limits = levels.map(({ name, seats: value }) => ({ labels: { priority_level: name }, value }));
      },
      waiting: ({ schema, level }, by) => inQueue.of(schema, level).add(by),
      running: ({ schema, level }, by, count) => {
        executing.of(schema, level).add(by);
        seats.of(schema, level).add(by * count);
        if (by > 0) dispatched.of(schema, level).add();
      },
      refused: ({ schema, level }, why) => rejected.of(schema, level, why).add(),
    },
  };
}
