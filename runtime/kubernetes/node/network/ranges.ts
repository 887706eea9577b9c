/** Returns the first usable address of a range: `10.42.1.1` for `10.42.1.0/24`. Pure. */
export function firstAddress(range: string): string {
  const [network = ''] = range.split('/');
  if (network.includes(':')) return `${network.replace(/::$/, '')}::1`;
  const bytes = network.split('.');
  return [...bytes.slice(0, 3), Number(bytes[3]) + 1].join('.');
}
