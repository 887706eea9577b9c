/** The errors of the registry client, which the builder and the agent share. */
import type { IncomingMessage } from 'node:http';

/** Its message continues a line that names the image. */
export class RegistryError extends Error {
  override readonly name = 'RegistryError';
}

export class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: number;
  /** From `Retry-After`. */
  readonly waitSeconds: number | null;

  constructor({ statusCode = 0, headers }: IncomingMessage, status = statusCode) {
    super(`status ${status}`);
    this.status = status;
    const wait = headers['retry-after'] ?? '';
    this.waitSeconds = /^\d+$/.test(wait) ? Number(wait) : null;
  }
}
