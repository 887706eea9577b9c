/*
 * A small addon for application/loader.cjs, with two ways to save memory that JavaScript lacks. Node-API is
 * stable, so this file declares the few functions that it uses.
 */
#include <malloc.h>
#include <stdbool.h>
#include <stddef.h>

typedef void *callback(void *environment, void *call);
extern int napi_create_function(void *, const char *name, size_t length, callback *, void *data, void **result);
extern int napi_set_named_property(void *, void *object, const char *name, void *value);
extern int napi_get_cb_info(void *, void *call, size_t *count, void **arguments, void **receiver, void **data);
extern int napi_get_arraybuffer_info(void *, void *buffer, void **bytes, size_t *length);
extern int node_api_create_external_string_latin1(void *, char *bytes, size_t length, void *finalize, void *hint,
                                                  void **result, bool *copied);

/*
 * Returns an ASCII asset as a string whose characters stay in the executable's pages. All threads share these
 * pages, and the kernel can reclaim them. Only an asset lives long enough for this.
 */
static void *text_of_asset(void *environment, void *call) {
  size_t count = 1, length;
  void *asset, *bytes, *text;
  bool copied;
  if (napi_get_cb_info(environment, call, &count, &asset, NULL, NULL) != 0) return NULL;
  if (napi_get_arraybuffer_info(environment, asset, &bytes, &length) != 0) return NULL;
  if (node_api_create_external_string_latin1(environment, bytes, length, NULL, NULL, &text, &copied) != 0) return NULL;
  return text;
}

/* Returns malloc's free pages to the kernel. By itself, malloc returns only those at the end of an arena. */
static void *trim_malloc(void *environment, void *call) {
  (void)environment;
  (void)call;
  malloc_trim(0);
  return NULL;
}

static void add_function(void *environment, void *exports, const char *name, callback *code) {
  void *function;
  if (napi_create_function(environment, NULL, 0, code, NULL, &function) == 0)
    napi_set_named_property(environment, exports, name, function);
}

void *glue_register_memory(void *environment, void *exports) {
  add_function(environment, exports, "textOfAsset", text_of_asset);
  add_function(environment, exports, "trimMalloc", trim_malloc);
  return exports;
}
