/* Writes a directory tree as a tar archive in the pax format. The same tree gives the same bytes. */
#pragma once
#include <stdbool.h>
#include <stdio.h>

/* Keeps owners, modes, dates, links and extended attributes. Returns false and sets errno if it fails. */
bool write_archive(FILE *output, int directory);

/* Writes the content of a file. Returns its size, or -1 and sets errno. */
long long write_content(FILE *output, int directory, const char *name);
