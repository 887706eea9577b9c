// Node saves compiled code only when it exits, and a power cut leaves no time for that.
setTimeout(require('node:module').flushCompileCache, 20_000).unref();
