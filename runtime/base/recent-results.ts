/** Remembers the results of a pure function for the arguments that it has seen lately. */

/** When `capacity` results are known, all are forgotten. That is cheaper than tracking their use. */
export function recentResults<Key, Value>(
  capacity: number,
  compute: (key: Key) => Value,
): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => {
    let value = known.get(key);
    if (value === undefined) {
      if (known.size >= capacity) known.clear();
      value = compute(key);
      known.set(key, value);
    }
    return value;
  };
}
