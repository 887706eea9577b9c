/** Decides which certificate authorities a connection trusts. */
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';

/** Both fields are PEM. An empty text counts as a missing field. */
export interface Trust {
  /** Authorities besides those of this computer. */
  readonly also?: string;
  /** Authorities in place of those of this computer. */
  readonly only?: string;
}

/** Parsing all public authorities is slow, so contexts are shared. Unused ones are garbage. */
const contexts = new Map<string, WeakRef<SecureContext>>();

export function secureContextFor({ also = '', only = '' }: Trust = {}): SecureContext {
  if (only !== '') return createSecureContext({ ca: only });
  for (const [key, known] of contexts) if (known.deref() === undefined) contexts.delete(key);
  const context = contexts.get(also)?.deref() ?? createSecureContext({ ca: trustedAuthorities(also) });
  contexts.set(also, new WeakRef(context));
  return context;
}

/** Returns Node's list with `NODE_EXTRA_CA_CERTS`, the operating system's store, and `also`. */
export function trustedAuthorities(also = ''): string[] {
  const all = [...getCACertificates('default'), ...getCACertificates('system'), also].filter(Boolean);
  // The lists break the lines of the same certificate differently.
  return [...new Map(all.map((pem) => [pem.replace(/\s/g, ''), pem])).values()];
}
