/**
 * Decides which clients get indented JSON. (k8s.io/apiserver/pkg/endpoints/handlers/negotiation/negotiate.go)
 * Pure.
 */

/** The values that Go's `strconv.ParseBool` reads as true. */
const yes: ReadonlySet<string> = new Set(['1', 't', 'T', 'TRUE', 'true', 'True']);
/** User-Agent prefixes of programs that show the answer directly to a person. */
const lookers = ['curl', 'Wget', 'Mozilla/5.0'];

export function wantsPretty(query: URLSearchParams, userAgent: string): boolean {
  const said = query.get('pretty') ?? '';
  if (said !== '') return yes.has(said);
  return lookers.some((name) => userAgent.startsWith(name));
}
