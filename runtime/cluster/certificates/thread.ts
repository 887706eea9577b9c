/**
 * Makes keys and certificates on a thread of their own. On a small machine, this work would block the core
 * thread for too long. Private keys are copied between the threads by structured clone, so they never leave
 * the process.
 */
import type { MessagePort, Worker } from 'node:worker_threads';
import { JobThread } from '../../base/threads/job-thread.ts';
import { runJobs } from '../../base/threads/jobs.ts';
import type * as certificates from './certificates.ts';

/** Runs the functions of `certificates.ts` on the other thread, by their names. */
export type CertificateThread = JobThread<typeof certificates>;

/**
 * The thread ends after this idle time. Ending it frees the memory of the certificate library on an idle
 * node. The delay is there because machines are often admitted in quick succession.
 */
const restMilliseconds = 20_000;

/** Runs in the worker. */
export function runCertificateThread(port: MessagePort): void {
  runJobs(port, () => import('./certificates.ts'));
}

/** @param start starts a thread that calls `runCertificateThread`. */
export function certificateThread(start: () => Worker): CertificateThread {
  return new JobThread({ title: 'the thread that makes certificates', start, restMilliseconds });
}
