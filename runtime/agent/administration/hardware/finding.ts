/** A line in the report of `trivet check-hardware`. */

export interface Finding {
  readonly topic: 'machine' | 'driver' | 'watchdog' | 'clock' | 'temperature' | 'power' | 'link' | 'disk';
  /** `note`: a fact that needs no action. */
  readonly result: 'ok' | 'note' | 'warning';
  readonly text: string;
}

/** A finding that is a warning if there is a problem. */
export function judge(topic: Finding['topic'], facts: string, problem: string | false): Finding {
  return problem
    ? { topic, result: 'warning', text: `${facts}; ${problem}` }
    : { topic, result: 'ok', text: facts };
}

export function note(topic: Finding['topic'], text: string): Finding {
  return { topic, result: 'note', text };
}
