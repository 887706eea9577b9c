/** Connects to ADDRESS PORT every 50 ms, and prints the time of each attempt that succeeds. */
import { connect } from 'node:net';

const [host = '', port] = process.argv.slice(2);

setInterval(() => {
  const began = Date.now();
  const socket = connect({ host, port: Number(port), timeout: 500 });
  socket.on('error', () => {}).on('timeout', () => socket.destroy());
  socket.on('connect', () => {
    process.stdout.write(`${began}\n`);
    socket.resetAndDestroy();
  });
}, 50);
process.stdin.resume().on('end', () => process.exit());
