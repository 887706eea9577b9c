/** Decides which certificate authorities a connection trusts. */
import { getCACertificates, type SecureContext } from 'node:tls';
import { createSecureContext } from '../host/tls.ts';
import { codeOf } from './http-error.ts';

/** Both fields are PEM. An empty text counts as a missing field. */
export interface Trust {
  /** Authorities besides those of this computer. */
  readonly also?: string;
  /** Authorities in place of those of this computer. */
  readonly only?: string;
}

/**
 * Returns the TLS options that trust each of these certificates, as Go and curl do. By default, OpenSSL
 * accepts only a chain that ends in a self-signed certificate. But a `caBundle` may hold just an intermediate
 * CA, or the server's own certificate, as that of CloudNativePG does.
 */
export function trusting(ca: string | string[]) {
  return { ca, allowPartialTrustChain: true };
}

/** Removes the advice to start Node.js with an option, which a user of Trivet cannot follow. */
export function dropNodeAdvice<T>(error: T): T {
  if (error instanceof Error && error.message.includes(nodeAdvice))
    error.message = error.message.slice(0, error.message.indexOf(nodeAdvice));
  return error;
}

const nodeAdvice = '; if the root CA is installed locally';

/** Parsing all public authorities is slow, so contexts are shared. Unused ones are garbage. */
const contexts = new Map<string, WeakRef<SecureContext>>();
let usesSystemStore = false;

/**
 * Runs a TLS handshake. The operating system's store costs several megabytes, and mostly repeats Node's list.
 * So it is loaded only when an authority is unknown, and `handshake` then runs again.
 */
export async function withTrust<T>(
  { also = '', only = '' }: Trust,
  handshake: (context: SecureContext) => Promise<T>,
  ecdhCurve?: string,
): Promise<T> {
  if (only !== '') return handshake(createSecureContext({ ...trusting(only), ecdhCurve }));
  if (!usesSystemStore) {
    try {
      return await handshake(contextFor(also, false, ecdhCurve));
    } catch (error) {
      if (!/SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/.test(codeOf(error))) throw error;
    }
  }
  const result = await handshake(contextFor(also, true, ecdhCurve));
  usesSystemStore = true;
  return result;
}

function contextFor(also: string, hasSystemStore: boolean, ecdhCurve: string | undefined): SecureContext {
  // Without `ca`, a context uses Node's own store with `NODE_EXTRA_CA_CERTS`, and needs no copy of it.
  if (also === '' && !hasSystemStore) return createSecureContext({ ecdhCurve });
  for (const [key, known] of contexts) if (known.deref() === undefined) contexts.delete(key);
  const key = `${hasSystemStore} ${ecdhCurve} ${also}`;
  const ca = [...getCACertificates(), ...(hasSystemStore ? getCACertificates('system') : []), also];
  const context =
    contexts.get(key)?.deref() ?? createSecureContext({ ...trusting(ca.filter(Boolean)), ecdhCurve });
  contexts.set(key, new WeakRef(context));
  return context;
}
