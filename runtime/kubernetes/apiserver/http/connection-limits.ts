/**
 * Limits for the connections of clients. Single requests have the same limits as in kube-apiserver, so that
 * existing clients and proxies work. (k8s.io/apiserver/pkg/server/secure_serving.go, golang.org/x/net/http2)
 */
import type { ServerOptions } from 'node:http';
import type { Http2Limits } from '../http2/limits.ts';

const maxStreams = 250;
const idleMilliseconds = 90_000;
const mebibyte = 1024 * 1024;
const maxHeaderBytes = mebibyte;

/** The estimated memory of an idle TLS connection. */
export const connectionBytes = 32 * 1024;

/** Returns the memory that the connections of a listener may take together (`PeerBudget`). */
export function budgetBytesFor(machineBytes: number): number {
  return Math.min(Math.max(machineBytes / 8, 64 * mebibyte), 512 * mebibyte);
}

export const http2Limits: Http2Limits = {
  maxStreams,
  // Go's server runs `maxStreams` requests, and lets four times as many wait.
  maxUnfinished: 5 * maxStreams,
  maxHeaderBytes,
  // Impersonation sends one header for each group.
  maxHeaderFields: 2_000,
  maxOpenHeaderBytes: 8 * mebibyte,
  streamWindowBytes: 64 * 1024,
  idleMilliseconds,
};

/**
 * There is no time limit for a whole request: bodies have a timeout of their own, and uploads that are
 * forwarded to other servers have no timeout.
 */
export const http1Limits = {
  keepAliveTimeout: idleMilliseconds,
  headersTimeout: 32_000,
  requestTimeout: 0,
  maxHeaderSize: maxHeaderBytes,
} satisfies ServerOptions;
