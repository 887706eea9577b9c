// Preloaded into every thread of an agent. Shifts the agent's clock by TRIVET_TEST_CLOCK_SHIFT milliseconds.
const shift = Number(process.env.TRIVET_TEST_CLOCK_SHIFT ?? 0);
const RealDate = Date;

class ShiftedDate extends RealDate {
  constructor(...parts) {
    if (parts.length === 0) super(RealDate.now() + shift);
    else super(...parts);
  }

  static now() {
    return RealDate.now() + shift;
  }
}

globalThis.Date = ShiftedDate;
