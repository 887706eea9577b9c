/** The requests and answers of the registry's routes. */
import type { Headers, HttpAnswer, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { ImageSite } from '../images/site.ts';

export interface Exchange {
  readonly site: ImageSite;
  readonly request: HttpRequest;
  /** Without a host. It is valid. */
  readonly repository: string;
  /** The last part of the path: a tag, a digest, or the ID of an upload. */
  readonly reference: string;
}

/** @param code one of the specification's error codes */
export function refusal(status: number, code: string, message: string, headers: Headers = {}): HttpAnswer {
  return jsonAnswer(status, { errors: [{ code, message }] }, headers);
}

export function emptyAnswer(code: number, headers: Headers = {}): HttpAnswer {
  return { code, headers, body: [] };
}

export function created({ repository }: Exchange, kind: 'blobs' | 'manifests', digest: string): HttpAnswer {
  return emptyAnswer(201, {
    location: `/v2/${repository}/${kind}/${digest}`,
    'docker-content-digest': digest,
  });
}
