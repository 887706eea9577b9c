/* Reads JSON with Jansson, within limits, and writes strings. */
#pragma once
#include <jansson.h>
#include <stdio.h>

/*
 * Parses a text. The value is valid until the next call. If the text is invalid, returns NULL and sets
 * `reason`, for example to "is not valid JSON". No string in the value contains a NUL character.
 */
json_t *parse_json(const char *text, const char **reason);

/* The text of a field; NULL if it is missing or no string. `object` may be NULL or of another type. */
const char *string_field(const json_t *object, const char *name);

/* The value of a field; -1 if it is missing, or no whole number from 0 to 2^53 - 1. */
long long number_field(const json_t *object, const char *name);

/* Writes a text as a JSON string, with its quotes. Unlike Jansson, it accepts file names that are no UTF-8. */
void write_json_string(FILE *output, const char *text);
