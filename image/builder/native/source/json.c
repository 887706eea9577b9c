#include "json.h"

#include <stdbool.h>
#include <stdlib.h>

/* Without a limit, a long list of zeros would take 16 times its size in memory. */
enum { max_values = 4096 };

/* Every value but the first follows a comma or an opening bracket. */
static bool has_too_many_values(const char *text) {
  int count = 1;
  for (bool is_in_string = false; *text != '\0'; text += 1) {
    if (*text == '"') is_in_string = !is_in_string;
    else if (*text == '\\' && text[1] != '\0') text += 1;
    else if (!is_in_string && (*text == ',' || *text == '[' || *text == '{')) count += 1;
  }
  return count > max_values;
}

/* Jansson's lexer ignores some failed allocations. */
static void *allocate(size_t size) {
  void *memory = malloc(size);
  if (memory == NULL) abort();
  return memory;
}

json_t *parse_json(const char *text, const char **reason) {
  static json_t *value;
  json_decref(value);
  /* A fixed seed needs no /dev/urandom. Colliding names cost little, because their number is limited. */
  json_object_seed(1);
  json_set_alloc_funcs(allocate, free);
  const bool is_too_large = has_too_many_values(text);
  value = is_too_large ? NULL : json_loads(text, JSON_DECODE_ANY, NULL);
  if (value == NULL) *reason = is_too_large ? "has more than 4096 values" : "is not valid JSON";
  return value;
}

const char *string_field(const json_t *object, const char *name) {
  return json_string_value(json_object_get(object, name));
}

long long number_field(const json_t *object, const char *name) {
  const json_t *value = json_object_get(object, name);
  const long long number = json_is_integer(value) ? json_integer_value(value) : -1;
  return number >= 0 && number < 1LL << 53 ? number : -1;
}

void write_json_string(FILE *output, const char *text) {
  fputc('"', output);
  for (; *text != '\0'; text += 1) {
    unsigned char character = (unsigned char)*text;
    if (character == '"' || character == '\\') fprintf(output, "\\%c", character);
    else if (character == '\n') fputs("\\n", output);
    else if (character < ' ') fprintf(output, "\\u%04x", character);
    else fputc(character, output);
  }
  fputc('"', output);
}
