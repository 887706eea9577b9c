/** The threads of this process. */
export { MessageChannel, Worker } from 'node:worker_threads';
