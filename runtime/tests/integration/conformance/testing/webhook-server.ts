/** Starts an HTTPS server for webhooks on loopback. The API server calls the webhooks by their URLs. */
import type { Test } from 'tap';
import { type Review, serveHooks } from '../../../../kubernetes/apiserver/admission/testing/serve-hooks.ts';
import type { Json } from './open-cluster.ts';

/** Takes the `request` of a review, and returns the `response` without the `uid`. May be async. */
export type Hook = (request: Json) => object | Promise<object>;

export interface WebhookServer {
  /** The value for a webhook's `clientConfig`. */
  readonly clientConfig: (path: string) => { readonly url: string; readonly caBundle: string };
}

/** @param hooks the hook for each path. It answers reviews of admission or of conversion. */
export async function openWebhookServer(
  t: Test,
  hooks: Readonly<Record<string, Hook>>,
): Promise<WebhookServer> {
  const answers = Object.entries(hooks).map(([path, hook]) => [path, answering(hook)] as const);
  const { url, caBundle } = await serveHooks(t, Object.fromEntries(answers));
  return { clientConfig: (path) => ({ url: url(path), caBundle }) };
}

function answering(hook: Hook) {
  return async ({ apiVersion, kind, request }: Review): Promise<object> => ({
    apiVersion,
    kind,
    response: { uid: request.uid, ...(await hook(request)) },
  });
}

export const allows: Hook = () => ({ allowed: true });

export function denies(message: string): Hook {
  return () => ({ allowed: false, status: { message, reason: message } });
}

/** @param operations returns a JSON patch for the object in the request. */
export function patches(operations: (object: Json) => readonly object[]): Hook {
  return ({ object }) => ({
    allowed: true,
    patchType: 'JSONPatch',
    patch: Buffer.from(JSON.stringify(operations(object))).toString('base64'),
  });
}
