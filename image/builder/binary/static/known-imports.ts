/**
 * Node's imports that need special treatment. If a new Node has a thread-local object or weak import that
 * is not listed here, the build stops: somebody must find out what it is and add it to one of these tables.
 */

/** Thread-local objects of libstdc++ that Node accesses through slots, which start.c fills. */
export const knownThreadObjects = ['_ZSt11__once_call', '_ZSt15__once_callable'] as const;

/**
 * Node's weak imports. `link`: a static library has the symbol. The linker must include it, because Node
 * would otherwise behave as on an old system that lacks the function. `absent`: no static library has the
 * symbol, so it stays undefined.
 */
export const knownWeakImports: ReadonlyMap<string, 'link' | 'absent'> = new Map([
  ...['getentropy', '__pthread_key_create', 'pkey_alloc', 'pkey_free', 'pkey_get'].map(
    (name) => [name, 'link'] as const,
  ),
  ...['pkey_mprotect', 'pkey_set', '__cxa_finalize'].map((name) => [name, 'link'] as const),
  // Rust's standard library, which Temporal brings.
  ...['__cxa_thread_atexit_impl', 'statx', 'copy_file_range', 'pidfd_getpid', 'pidfd_spawnp'].map(
    (name) => [name, 'link'] as const,
  ),
  ['posix_spawn_file_actions_addchdir_np', 'link'],
  ['posix_spawn_file_actions_addchdir', 'absent'],
  ...['_ITM_registerTMCloneTable', '_ITM_deregisterTMCloneTable', '__gmon_start__'].map(
    (name) => [name, 'absent'] as const,
  ),
  // Tracing hooks of zstd.
  ...['compress_begin', 'compress_end', 'decompress_begin', 'decompress_end'].map(
    (name) => [`ZSTD_trace_${name}`, 'absent'] as const,
  ),
  // Initializers of thread-local objects (`_ZTH`). These objects need no initializer.
  ['_ZTHN2v88internal12trap_handler16TrapHandlerGuard10is_active_E', 'absent'],
  ['_ZTHN4node20handle_cleanup_depthE', 'absent'],
]);
