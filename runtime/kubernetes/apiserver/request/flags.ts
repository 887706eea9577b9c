/** Reads boolean options in the query of a request. (k8s.io/apimachinery/pkg/runtime/conversion.go) Pure. */

/** An option is on unless it is missing, `0` or `false`. Case is ignored: Python's client sends `False`. */
export function readFlag(query: URLSearchParams, name: string): boolean {
  const value = query.get(name);
  return value !== null && value.toLowerCase() !== 'false' && value !== '0';
}
