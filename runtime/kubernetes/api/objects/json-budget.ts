/** Limits the JSON that a small input may expand to, by copies in a patch or by aliases in YAML. Pure. */

/**
 * As many bytes as a request's body may have. (k8s.io/apiserver/pkg/server/config.go, JSONPatchMaxCopyBytes)
 */
export const maxExpandedBytes = 3 * 2 ** 20;
/** An empty list or object is short as text, but not in memory. */
const containerBytes = 16;

export class JsonBudget {
  #leftBytes = maxExpandedBytes;

  /** Subtracts the approximate size of the value. Stops and returns false as soon as nothing is left. */
  spend(value: unknown): boolean {
    const waiting = [value];
    while (waiting.length > 0 && this.#leftBytes >= 0) {
      const next = waiting.pop();
      if (typeof next === 'string') this.#leftBytes -= next.length;
      if (typeof next !== 'object' || next === null) continue;
      const parts = Array.isArray(next) ? next : Object.entries(next).flat();
      this.#leftBytes -= containerBytes + 2 * parts.length;
      for (const part of parts) waiting.push(part);
    }
    return this.#leftBytes >= 0;
  }
}
