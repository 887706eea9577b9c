/*
 * The first JavaScript that the static executable runs. Node reads this file from the blob. The file then loads the
 * bundles, which are assets in the blob, as if they were files in one directory.
 */
'use strict';

/* Each worker runs the source text of this function, so the function uses no variable from outside. */
function begin(requireBuiltin, first) {
  const { getRawAsset } = requireBuiltin('node:sea');
  const { compileFunction } = requireBuiltin('node:vm');
  const memory = { exports: {} };
  process.dlopen(memory, '/memory.node');
  globalThis.trimMalloc = memory.exports.trimMalloc;

  const directory = first.replace(/\/[^/]*$/, '');
  const loaded = new Map();

  function load(name) {
    if (!loaded.has(name)) {
      if (name.startsWith('./')) loaded.set(name, loadBundle(name.slice(2)));
      else loaded.set(name, name === 'node:worker_threads' ? loadThreads() : requireBuiltin(name));
    }
    return loaded.get(name);
  }

  function loadBundle(name) {
    const filename = `${directory}/${name}`;
    const bundle = { exports: {} };
    const text = memory.exports.textOfAsset(getRawAsset(name));
    const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
    compileFunction(text, parameters, { filename })(bundle.exports, load, bundle, filename, directory);
    return bundle.exports;
  }

  /* Starts a worker from the path of its bundle, as if the bundle were on a disk. Workers can start workers. */
  function loadThreads() {
    const threads = requireBuiltin('node:worker_threads');
    threads.Worker = class extends threads.Worker {
      constructor(file, options) {
        if (typeof file === 'string' && file.startsWith(`${directory}/`)) {
          super(`(${begin})(require, ${JSON.stringify(file)})`, { ...options, eval: true });
        } else super(file, options);
      }
    };
    return threads;
  }

  return load(`.${first.slice(directory.length)}`);
}

/*
 * The first bundle gets this path as its `__filename`. No such file exists: bundles are read from the blob.
 */
begin(require, '/trivet/trivet.cjs');
