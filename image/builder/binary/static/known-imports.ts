/**
 * Node's imports that need special treatment. If a new Node has a copied object, thread-local object or weak
 * import that is not listed here, the build stops: somebody must find out what it is and add it to one of
 * these tables.
 */

/** How an object of a library gets to the address at which Node expects it. */
export type Copying =
  /** The linker puts the symbol at the address of Node's copy, so that both use the same memory. */
  | { readonly way: 'alias'; readonly alsoKnownAs: readonly string[] }
  /**
   * Node gets a copy, as a loader would make it. The original does not change after the libraries have
   * started, except for `changingCopies`.
   */
  | { readonly way: 'copy' };

const copy = { way: 'copy' } as const;

/** Copied objects that change after the start. glue_tzset copies them again. */
export const changingCopies = ['__tzname', '__timezone'] as const;

/**
 * Objects of libraries for which Node reserves memory of its own (copy relocations), by symbol. `tzname` and
 * `timezone` cannot be aliases, because on arm64 parts of the C library access them without using the symbol.
 */
export const knownCopies: ReadonlyMap<string, Copying> = new Map<string, Copying>([
  ['__environ', { way: 'alias', alsoKnownAs: ['environ', '_environ'] }],
  ['_ZSt4cout', { way: 'alias', alsoKnownAs: [] }],
  ['_ZSt4cerr', { way: 'alias', alsoKnownAs: [] }],
  ...[
    'stdin',
    'stdout',
    'stderr',
    '__libc_stack_end',
    'in6addr_any',
    ...changingCopies,
    '_ZSt7nothrow',
    '_ZNSt5ctypeIcE2idE',
    // Vtables, and VTTs of classes with virtual bases.
    ...['__class_type_info', '__vmi_class_type_info', '__si_class_type_info'].map(
      (name) => `_ZTVN10__cxxabiv1${name.length}${name}E`,
    ),
    ...['stringbuf', 'ostringstream', 'stringstream', 'istringstream'].map(
      (name) => `_ZTVNSt7__cxx11${name.length + 6}basic_${name}IcSt11char_traitsIcESaIcEEE`,
    ),
    ...['ostringstream', 'stringstream', 'istringstream'].map(
      (name) => `_ZTTNSt7__cxx11${name.length + 6}basic_${name}IcSt11char_traitsIcESaIcEEE`,
    ),
    ...['ofstream', 'ifstream', 'streambuf', 'ios', 'filebuf'].map(
      (name) => `_ZTVSt${name.length + 6}basic_${name}IcSt11char_traitsIcEE`,
    ),
    ...['ofstream', 'ifstream'].map((name) => `_ZTTSt${name.length + 6}basic_${name}IcSt11char_traitsIcEE`),
  ].map((name) => [name, copy] as const),
]);

/** Thread-local objects of libstdc++ that Node accesses through slots, which start.c fills. */
export const knownThreadObjects = ['_ZSt11__once_call', '_ZSt15__once_callable'] as const;

/**
 * Node's weak imports. `link`: a static library has the symbol. The linker must include it, because Node
 * would otherwise behave as on an old system that lacks the function. `absent`: no static library has the
 * symbol, so it stays undefined.
 */
export const knownWeakImports: ReadonlyMap<string, 'link' | 'absent'> = new Map([
  ...['getentropy', '__pthread_key_create', '__cxa_pure_virtual', 'pkey_alloc', 'pkey_free', 'pkey_get'].map(
    (name) => [name, 'link'] as const,
  ),
  ...['pkey_mprotect', 'pkey_set'].map((name) => [name, 'link'] as const),
  ...['_ITM_registerTMCloneTable', '_ITM_deregisterTMCloneTable', '__gmon_start__'].map(
    (name) => [name, 'absent'] as const,
  ),
  // Tracing hooks of zstd.
  ...['compress_begin', 'compress_end', 'decompress_begin', 'decompress_end'].map(
    (name) => [`ZSTD_trace_${name}`, 'absent'] as const,
  ),
  // Initializers of thread-local objects (`_ZTH`). These objects need no initializer.
  ...[
    '_ZTHN2v88internal12trap_handler21g_thread_in_wasm_codeE',
    '_ZTHN2v88internal18g_current_isolate_E',
    '_ZTHN2v88internal21g_current_local_heap_E',
  ].map((name) => [name, 'absent'] as const),
]);

/** Imports that the glue replaces by its own functions. */
export const replacedImports: ReadonlyMap<string, string> = new Map([['tzset', 'glue_tzset']]);
