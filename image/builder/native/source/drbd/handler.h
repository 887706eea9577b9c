/* The program that the kernel starts for events of DRBD. It passes the question on to the agent. */
#pragma once

/* Returns the exit code for the kernel. `subject` is the name of a resource, or `minor-N`. */
int handle_drbd_event(const char *event, const char *subject);
