/*
 * Keeps the floating addresses of one connection. The agent decides which ones to take. This part does what
 * must also happen while the agent is busy or restarts: it renews, announces, and yields to a greater claim.
 */
#pragma once
#include <stdbool.h>
#include <stdio.h>

/* Call this once, before the first connection. */
bool prepare_floating(void);

/* The highest descriptor that must stay open between requests, or -1. */
int floating_descriptor(void);

/* Keeps the addresses until the connection has input. Returns at once if it never had any addresses. */
void float_until_input(int connection);

/* Call this when the connection has ended. Returns when it has no more addresses. */
void finish_floating(void);

/* After `floatAddresses`, writes the member "addresses" of the answer, with a comma before it. */
void report_floating(FILE *output);
