/** The units of Kubernetes' quantities, such as `100m` and `1.5Gi`. Pure. */

/** The power of 10 for each unit. */
export const decimalUnits: Readonly<Record<string, number>> = {
  n: -9,
  u: -6,
  m: -3,
  '': 0,
  k: 3,
  M: 6,
  G: 9,
  T: 12,
  P: 15,
  E: 18,
};

/** The power of 2 for each unit, in ascending order. */
export const binaryUnits: Readonly<Record<string, number>> = {
  Ki: 10,
  Mi: 20,
  Gi: 30,
  Ti: 40,
  Pi: 50,
  Ei: 60,
};
